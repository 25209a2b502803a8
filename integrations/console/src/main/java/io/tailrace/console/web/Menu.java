package io.tailrace.console.web;

import static j2html.TagCreator.a;
import static j2html.TagCreator.each;
import static j2html.TagCreator.nav;
import static j2html.TagCreator.span;

import j2html.tags.DomContent;
import j2html.tags.specialized.ATag;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The console's navigation: a tab for each section, and below it the pages of the current section.
 *
 * @param counts gives the count of the page with a path, if it has one. It is asked only for the tabs that are shown.
 */
public record Menu(Function<String, Optional<Count>> counts) {

    /** For an error page, which must not start any read. */
    public static final Menu WITHOUT_COUNTS = new Menu(_ -> Optional.empty());

    private static final List<Section> SECTIONS = List.of(
            new Section("Overview", new Tab("Overview", "")),
            new Section(
                    "Rows",
                    new Tab("All rows", "rows", "row", "find"),
                    new Tab("Commands", "commands", "command", "commands-cancel"),
                    new Tab("Keys", "keys")),
            new Section(
                    "Dead letters",
                    new Tab("Causes", "dead-letters", "letters", "skip", "discard", "replay"),
                    new Tab("Replays", "replays")),
            new Section("Schedules", new Tab("Schedules", "schedules", "schedule", "schedule-removal")),
            new Section("Pauses and limits", new Tab("Pauses and limits", "names")),
            new Section("History", new Tab("Charts", "history"), new Tab("Log", "log")));

    /**
     * The number on a tab.
     *
     * @param text {@code ?} if it is not known, which must never look like zero
     * @param meaning what is counted, such as "dead letters"
     * @param isLoading whether the script should ask again soon
     */
    public record Count(String text, Ui.Tone tone, String meaning, boolean isLoading) {}

    /** @param paths the tab's own page, and then those that are reached from it */
    private record Tab(String caption, List<String> paths) {

        Tab(String caption, String... paths) {
            this(caption, List.of(paths));
        }

        String path() {
            return paths.getFirst();
        }
    }

    /** @param tabs the first one is the section's own page */
    private record Section(String caption, List<Tab> tabs) {

        Section(String caption, Tab... tabs) {
            this(caption, List.of(tabs));
        }

        boolean has(String path) {
            return tabs.stream().anyMatch(tab -> tab.paths().contains(path));
        }
    }

    DomContent sections(String current) {
        return nav().attr("aria-label", "Sections").with(SECTIONS.stream().map(section -> {
            String path = section.tabs().getFirst().path();
            return link(section.caption(), path, counts.apply(path))
                    .condAttr(section.has(current), "aria-current", "true");
        }));
    }

    /** The count of a section's first page already stands on the section's tab. */
    DomContent pages(String current) {
        return each(SECTIONS.stream()
                .filter(section -> section.has(current) && section.tabs().size() > 1)
                .map(section -> nav().attr("aria-label", "Pages")
                        .withClass("pages")
                        .with(section.tabs().stream()
                                .map(tab -> link(
                                                tab.caption(),
                                                tab.path(),
                                                tab.equals(section.tabs().getFirst())
                                                        ? Optional.empty()
                                                        : counts.apply(tab.path()))
                                        .condAttr(tab.paths().contains(current), "aria-current", "page")))));
    }

    private static ATag link(String caption, String path, Optional<Count> count) {
        return a(span(caption))
                .withHref("./" + path)
                .with(count.stream()
                        .map(shown -> span(shown.text())
                                .withId("count-" + path)
                                .withClasses("count", shown.tone().cssClass())
                                .withTitle(shown.meaning())
                                .condAttr(shown.isLoading(), "data-loading", "")));
    }
}
