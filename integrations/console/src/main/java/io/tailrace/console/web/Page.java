package io.tailrace.console.web;

import j2html.tags.DomContent;
import java.util.List;

/**
 * The title and HTML content of one console page.
 *
 * @param command the arguments of the {@code tailrace} call that does the same, unquoted; may be empty
 * @param refreshes whether the browser keeps the content current
 */
public record Page(String title, List<String> command, boolean refreshes, List<DomContent> content) {

    public static Page live(String title, List<String> command, DomContent... content) {
        return new Page(title, command, true, List.of(content));
    }

    /** A page that must not change while it is read, such as a confirmation. */
    public static Page still(String title, List<String> command, DomContent... content) {
        return new Page(title, command, false, List.of(content));
    }
}
