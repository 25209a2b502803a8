package io.tailrace.console.web;

import static j2html.TagCreator.a;
import static j2html.TagCreator.body;
import static j2html.TagCreator.button;
import static j2html.TagCreator.code;
import static j2html.TagCreator.details;
import static j2html.TagCreator.div;
import static j2html.TagCreator.document;
import static j2html.TagCreator.each;
import static j2html.TagCreator.footer;
import static j2html.TagCreator.form;
import static j2html.TagCreator.h1;
import static j2html.TagCreator.head;
import static j2html.TagCreator.header;
import static j2html.TagCreator.html;
import static j2html.TagCreator.input;
import static j2html.TagCreator.li;
import static j2html.TagCreator.link;
import static j2html.TagCreator.main;
import static j2html.TagCreator.meta;
import static j2html.TagCreator.noscript;
import static j2html.TagCreator.p;
import static j2html.TagCreator.script;
import static j2html.TagCreator.span;
import static j2html.TagCreator.strong;
import static j2html.TagCreator.summary;
import static j2html.TagCreator.text;
import static j2html.TagCreator.title;
import static j2html.TagCreator.ul;

import io.tailrace.contract.SafeText;
import j2html.tags.DomContent;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Wraps a console page's content in the HTML document, with navigation, notices and the age of its data. */
public record Layout(String namespace) {

    /** A field's value, or text that may have control characters. Escaped text has no quotation marks. */
    private static final Pattern VALUE_OR_UNUSUAL = Pattern.compile(" value=\"[^\"]*\"|[^ -~]+");

    /** @param notice the result of the user's last action */
    public String render(Visit visit, Page page, Menu menu, Optional<Routes.ActionResult> notice) {
        DomContent head = head(
                        meta().withCharset("utf-8"),
                        meta().withName("viewport").withContent("width=device-width, initial-scale=1"),
                        title(SafeText.whole(page.title()) + " · " + namespace + " · Tailrace"),
                        link().withRel("icon").withHref("icon.svg"),
                        link().withRel("stylesheet").withHref("console.css"),
                        script().withSrc("console.js").isDefer())
                .condWith(
                        visit.isLoading() && notice.isEmpty(),
                        noscript(meta().attr("http-equiv", "refresh").withContent("2")));
        DomContent notices = div(
                        each(notice.stream()
                                .map(result -> Ui.notice(
                                        result.isDone() ? Ui.Tone.GOOD : Ui.Tone.WARN, text(result.notice())))),
                        p("The console does not answer. This page is out of date.")
                                .withId("offline")
                                .withClasses("notice", "bad")
                                .isHidden(),
                        p(
                                        text("You are no longer logged in, so this page is out of date. "),
                                        a("Log in again").withHref(""))
                                .withId("logged-out")
                                .withClasses("notice", "bad")
                                .isHidden())
                .withId("notices")
                .attr("role", "status");
        return markControls(document(html(
                        head,
                        body(
                                a("Skip to content").withHref("#main").withClass("skip"),
                                banner(visit, menu),
                                menu.pages(visit.request().path()),
                                notices,
                                content(visit, page)))
                .withLang("en")));
    }

    /**
     * Gives control characters one visible form on the whole page, wherever its text came from. A field keeps its exact
     * value, because it selects rows, and addresses are percent-encoded.
     */
    private static String markControls(String html) {
        return VALUE_OR_UNUSUAL
                .matcher(html)
                .replaceAll(found -> Matcher.quoteReplacement(
                        found.group().startsWith(" ") ? found.group() : SafeText.multiLine(found.group())));
    }

    private DomContent banner(Visit visit, Menu menu) {
        return header(
                span(strong("Tailrace"), text(" "), span(namespace).withTitle(namespace), text(" "))
                        .withClass("brand")
                        .condWith(visit.readOnly(), Ui.badge(Ui.Tone.MUTED, "read-only")),
                menu.sections(visit.request().path()),
                form(
                                input().withId("find")
                                        .withName("q")
                                        .withValue(
                                                visit.request().parameter("q").orElse(""))
                                        .withPlaceholder("Key, id or tenant")
                                        .withTitle(
                                                "An ordering key, a row id, a correlation id, a trace id or a tenant")
                                        .attr("aria-label", "Search")
                                        .attr("autocapitalize", "off")
                                        .isRequired(),
                                button("Find"))
                        .withAction("find")
                        .attr("role", "search"),
                button().withId("pause")
                        .withTitle("Pause refresh")
                        .attr("aria-label", "Pause refresh")
                        .attr("aria-pressed", "false")
                        .isHidden());
    }

    private static DomContent content(Visit visit, Page page) {
        DomContent footer = footer().with(page.commands().stream()
                        .map(command -> p(text("Command line: "), code(Ui.commandLine(command)))))
                .with(p("Time zone: " + visit.zone()));
        return main(
                        div(h1(SafeText.whole(page.title())), visit.age())
                                .withClass("title")
                                .condWith(visit.isLoading(), Ui.badge(Ui.Tone.MUTED, "loading")),
                        errors(visit.errors()),
                        div().with(page.content()),
                        footer)
                .withId("main")
                .attr("data-zone", visit.zone())
                .attr("aria-busy", String.valueOf(visit.isLoading()))
                .condAttr(page.refreshes(), "data-live", "");
    }

    /** One outage fails many reads, whose errors would push the page out of sight. */
    private static DomContent errors(List<String> errors) {
        if (errors.isEmpty()) {
            return div();
        }
        DomContent others = details(
                summary("Other failed reads: " + (errors.size() - 1)),
                ul().with(errors.stream().skip(1).map(error -> li(error))));
        return div(Ui.notice(
                Ui.Tone.BAD,
                text("Some data is missing or old: " + errors.getFirst()),
                errors.size() > 1 ? others : text("")));
    }
}
