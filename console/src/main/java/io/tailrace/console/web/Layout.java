package io.tailrace.console.web;

import static j2html.TagCreator.a;
import static j2html.TagCreator.body;
import static j2html.TagCreator.button;
import static j2html.TagCreator.code;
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
import static j2html.TagCreator.link;
import static j2html.TagCreator.main;
import static j2html.TagCreator.meta;
import static j2html.TagCreator.nav;
import static j2html.TagCreator.noscript;
import static j2html.TagCreator.p;
import static j2html.TagCreator.script;
import static j2html.TagCreator.span;
import static j2html.TagCreator.strong;
import static j2html.TagCreator.text;
import static j2html.TagCreator.title;

import j2html.tags.DomContent;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Puts a page into the document with navigation, notices and the age of its data. */
public record Layout(String namespace) {

    private static final List<Map.Entry<String, String>> MENU = List.of(
            Map.entry("", "Flow"),
            Map.entry("dead-letters", "Dead letters"),
            Map.entry("replays", "Replays"),
            Map.entry("keys", "Keys"),
            Map.entry("commands", "Commands"),
            Map.entry("names", "Names"),
            Map.entry("log", "Log"));

    /** @param notice the result of the user's last action */
    public String render(Visit visit, Page page, Optional<String> notice) {
        DomContent head = head(
                        meta().withCharset("utf-8"),
                        meta().withName("viewport").withContent("width=device-width, initial-scale=1"),
                        title(page.title() + " · " + namespace + " · Tailrace"),
                        link().withRel("icon").withHref("icon.svg"),
                        link().withRel("stylesheet").withHref("console.css"),
                        script().withSrc("console.js").isDefer())
                .condWith(
                        visit.isLoading() && notice.isEmpty(),
                        noscript(meta().attr("http-equiv", "refresh").withContent("2")));
        DomContent notices = div(
                        each(notice.stream().map(message -> Ui.notice(Ui.Tone.MUTED, text(message)))),
                        p("The console does not answer. This page is out of date.")
                                .withId("offline")
                                .withClasses("notice", "bad")
                                .isHidden())
                .withId("notices")
                .attr("role", "status");
        return document(html(
                        head,
                        body(
                                a("Skip to content").withHref("#main").withClass("skip"),
                                navigation(visit),
                                notices,
                                content(visit, page)))
                .withLang("en"));
    }

    private DomContent navigation(Visit visit) {
        return header(
                span(strong("Tailrace"), text(" " + namespace + " "))
                        .condWith(visit.readOnly(), Ui.badge(Ui.Tone.MUTED, "read-only")),
                nav().with(MENU.stream()
                        .map(item -> a(item.getValue())
                                .withHref("./" + item.getKey())
                                .condAttr(item.getKey().equals(visit.request().path()), "aria-current", "page"))),
                form(
                                input().withId("find")
                                        .withName("id")
                                        .withPlaceholder("Row id")
                                        .attr("aria-label", "Row id")
                                        .isRequired(),
                                button("Find"))
                        .withAction("row")
                        .attr("role", "search"),
                button("Pause refresh")
                        .withId("pause")
                        .attr("aria-pressed", "false")
                        .isHidden());
    }

    private static DomContent content(Visit visit, Page page) {
        DomContent errors = div().with(visit.errors().stream()
                .map(error -> Ui.notice(Ui.Tone.BAD, text("Some data is missing or old: " + error))));
        DomContent footer = footer().condWith(
                        !page.command().isEmpty(), p(text("Command line: "), code(Ui.commandLine(page.command()))))
                .with(visit.oldestRead().stream().map(at -> p(text("Oldest data read at "), Ui.time(at))));
        return main(
                        h1(page.title()).condWith(visit.isLoading(), Ui.badge(Ui.Tone.MUTED, "loading")),
                        errors,
                        div().with(page.content()),
                        footer)
                .withId("main")
                .attr("aria-busy", String.valueOf(visit.isLoading()))
                .condAttr(page.refreshes(), "data-live", "");
    }
}
