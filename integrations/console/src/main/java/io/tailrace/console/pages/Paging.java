package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.p;
import static j2html.TagCreator.span;

import io.tailrace.console.web.BadRequestException;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Ui;
import j2html.tags.DomContent;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Shows the part of a list that the parameter {@code page} selects, with links to its neighbours. */
final class Paging {

    private static final int SIZE = 50;

    private Paging() {}

    static <T> DomContent show(Request request, List<T> all, Function<List<T>, DomContent> render) {
        String requested = request.parameter("page").orElse("1");
        if (!requested.matches("[1-9][0-9]{0,8}")) {
            throw new BadRequestException("'page' takes a number, starting at 1.");
        }
        int last = Math.max(1, (all.size() + SIZE - 1) / SIZE);
        // The list may have become shorter since the link was made.
        int page = Math.min(Integer.parseInt(requested), last);
        return div(render.apply(all.subList((page - 1) * SIZE, Math.min(page * SIZE, all.size()))))
                .condWith(
                        last > 1,
                        p().withClass("actions")
                                .condWith(
                                        page > 1, each(link(request, "First", 1), link(request, "Previous", page - 1)))
                                .with(span("Page " + Ui.number(page) + " of " + Ui.number(last)))
                                .condWith(
                                        page < last,
                                        each(link(request, "Next", page + 1), link(request, "Last", last))));
    }

    private static DomContent link(Request request, String caption, int page) {
        Map<String, String> parameters = new HashMap<>(request.parameters());
        parameters.put("page", Integer.toString(page));
        return a(caption).withHref(Ui.address(request.path(), parameters)).withClass("button");
    }
}
