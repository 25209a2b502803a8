package io.tailrace.console.web;

import static j2html.TagCreator.a;
import static j2html.TagCreator.button;
import static j2html.TagCreator.code;
import static j2html.TagCreator.dd;
import static j2html.TagCreator.details;
import static j2html.TagCreator.div;
import static j2html.TagCreator.dt;
import static j2html.TagCreator.each;
import static j2html.TagCreator.form;
import static j2html.TagCreator.input;
import static j2html.TagCreator.p;
import static j2html.TagCreator.span;
import static j2html.TagCreator.strong;
import static j2html.TagCreator.summary;
import static j2html.TagCreator.tbody;
import static j2html.TagCreator.td;
import static j2html.TagCreator.th;
import static j2html.TagCreator.thead;
import static j2html.TagCreator.tr;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.record.Sha256;
import io.tailrace.operations.ShellText;
import io.tailrace.operations.TimeText;
import j2html.TagCreator;
import j2html.tags.DomContent;
import j2html.tags.Tag;
import j2html.tags.specialized.ATag;
import j2html.tags.specialized.TrTag;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Builds the HTML elements that the console's pages share. All text is escaped. */
public final class Ui {

    /** Counts above this are shown as a lower bound. */
    public static final int MAX_COUNT = 10_000;

    private static final int MAX_KEY_LENGTH = 40;
    private static final int TOPIC_DIGITS = 16;

    /** The keyboard can pass this many rows of a table without a shortcut. */
    private static final int FEW_ROWS = 3;

    /** A table has room for a key and a tenant of this length on one line. */
    private static final int SHORT_KEY_LENGTH = 20;

    /** The colour of a state. The text always says the same. */
    public enum Tone {
        GOOD,
        WARN,
        BAD,
        MUTED;

        public String cssClass() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private Ui() {}

    /** A relative address. Empty parameters are omitted. */
    public static String address(String path, Map<String, String> parameters) {
        String query = new TreeMap<>(parameters)
                .entrySet().stream()
                        .filter(each -> !each.getValue().isEmpty())
                        .map(each -> URLEncoder.encode(each.getKey(), StandardCharsets.UTF_8) + "="
                                + URLEncoder.encode(each.getValue(), StandardCharsets.UTF_8))
                        .collect(Collectors.joining("&"));
        return "./" + path + (query.isEmpty() ? "" : "?" + query);
    }

    public static DomContent link(String label, String path, Map<String, String> parameters) {
        return a(SafeText.whole(label)).withHref(address(path, parameters));
    }

    /** The address of the request's page with one parameter changed, from the start of its list. */
    private static String addressWith(Request request, String name, String value) {
        Map<String, String> parameters = new HashMap<>(request.parameters());
        parameters.keySet().removeAll(Set.of("page", "after"));
        parameters.put(name, value);
        return address(request.path(), parameters);
    }

    /** A tenant in a list. It leads to the same list, with only that tenant. */
    public static DomContent tenant(Request request, Optional<String> tenant) {
        return each(tenant.stream().map(id -> keyLink(id, addressWith(request, "tenant", id))));
    }

    /** A tenant outside a list. It leads to all its rows. */
    public static DomContent tenantLink(String tenant) {
        return keyLink(tenant, address("rows", Map.of("tenant", tenant)));
    }

    /** A row's name, in full. */
    public static DomContent name(String name) {
        return TagCreator.text(SafeText.whole(name));
    }

    /** Stands where a list would be. The first sentence says what is missing, and any others what to do. */
    public static DomContent empty(String sentences) {
        String[] parts = sentences.split("(?<=\\.)(?= )", 2);
        return p(strong(parts[0])).withText(parts.length > 1 ? parts[1] : "").withClass("empty");
    }

    public static DomContent rowLink(String id) {
        return a(code(SafeText.whole(id)))
                .withHref(address("row", Map.of("id", id)))
                .withClass("id");
    }

    public static DomContent badge(Tone tone, String label) {
        return span(label).withClasses("badge", tone.cssClass());
    }

    public static DomContent notice(Tone tone, DomContent... content) {
        return div(content).withClasses("notice", tone.cssClass());
    }

    /**
     * Marks an item of a list by what it shows. A refresh then keeps the item's element, with its focus, its tick and its
     * open details, wherever the item moves.
     *
     * @param identity has a text that is the same in each refresh, and that no other item of the list has
     */
    public static <T extends Tag<T>> T item(Object identity, T element) {
        return element.attr("data-topic", Sha256.hex(identity.toString()).substring(0, TOPIC_DIGITS));
    }

    /**
     * A table that becomes a list of cards on a narrow screen.
     *
     * @param identity of a row, as for an {@link #item}
     */
    public static <T> DomContent table(
            List<String> columns,
            Collection<T> rows,
            Function<T, Object> identity,
            Function<T, List<DomContent>> cells,
            String whenEmpty) {
        return table(TagCreator.text(columns.getFirst()), columns, rows, identity, cells, whenEmpty);
    }

    /** @param firstHeading stands in place of the first column's name */
    public static <T> DomContent table(
            DomContent firstHeading,
            List<String> columns,
            Collection<T> rows,
            Function<T, Object> identity,
            Function<T, List<DomContent>> cells,
            String whenEmpty) {
        if (rows.isEmpty()) {
            return empty(whenEmpty);
        }
        DomContent table = TagCreator.table(
                thead(tr(th(firstHeading).attr("scope", "col"))
                        .with(columns.stream().skip(1).map(column -> th(column).attr("scope", "col")))),
                tbody().with(rows.stream().map(row -> item(identity.apply(row), row(columns, cells.apply(row))))));
        // A page can have several tables with the same columns.
        String end = "after-"
                + Sha256.hex(columns + " " + identity.apply(rows.iterator().next()))
                        .substring(0, TOPIC_DIGITS);
        return rows.size() > FEW_ROWS ? each(jump("Skip the rows", end), table, span().withId(end)) : table;
    }

    /** Leads the keyboard from a ticked row to the form with the actions for the ticked rows. */
    public static DomContent linkToActions(String formId) {
        return jump("Go to the actions", formId).withClasses("jump", "to-actions");
    }

    /** A link within the page, which is visible only while it has the focus. */
    private static ATag jump(String caption, String id) {
        return a().attr("aria-label", caption).withHref("#" + id).withClass("jump");
    }

    private static TrTag row(List<String> columns, List<DomContent> cells) {
        return tr().with(IntStream.range(0, cells.size())
                .mapToObj(i -> td(div(cells.get(i))).attr("data-label", columns.get(i))));
    }

    public static DomContent when(boolean condition, DomContent content) {
        return condition ? content : TagCreator.text("");
    }

    /** A term and its value, for use in a {@code dl}. */
    public static DomContent fact(String name, DomContent value) {
        return div(dt(name), dd(value));
    }

    /** A form that puts its fields into the page's address. */
    public static DomContent filters(String path, DomContent... fields) {
        return form(each(fields), button("Filter")).withAction("./" + path).withClass("filters");
    }

    /**
     * Like {@link #filters(String, DomContent...)}, with further fields that are folded away unless one is in use.
     *
     * @param foldedNames the parameters of the folded fields
     */
    public static DomContent filters(
            Request request, DomContent usual, List<String> foldedNames, DomContent... folded) {
        long used = foldedNames.stream()
                .filter(name -> request.parameter(name).isPresent())
                .count();
        return form(
                        usual,
                        button("Filter"),
                        details(summary("More filters" + (used > 0 ? " (" + used + ")" : "")), div(folded))
                                .condAttr(used > 0, "open", ""))
                .withAction("./" + request.path())
                .withClass("filters");
    }

    /** A text field with the request's value. */
    public static DomContent field(Request request, String label, String name) {
        return TagCreator.label(
                span(label),
                input().withName(name)
                        .withValue(request.parameter(name).orElse(""))
                        .attr("autocapitalize", "off"));
    }

    public static DomContent hidden(Map<String, String> fields) {
        return each(new TreeMap<>(fields)
                .entrySet().stream()
                        .map(each -> input().withType("hidden")
                                .withName(each.getKey())
                                .withValue(each.getValue())));
    }

    public static String number(long value) {
        return String.format(Locale.ROOT, "%,d", value);
    }

    public static String count(long value) {
        return value > MAX_COUNT ? number(MAX_COUNT) + "+" : number(value);
    }

    /** A date and time, which the browser shows in its own zone and with its age. */
    public static DomContent time(Instant instant) {
        return TagCreator.time(TimeText.format(instant, ZoneOffset.UTC))
                .attr("datetime", instant)
                .withClass("local");
    }

    /** An ordering key or a similar text. A long one keeps its start and its end, and its tooltip has all of it. */
    public static DomContent key(String key) {
        String whole = SafeText.whole(key);
        if (whole.codePointCount(0, whole.length()) <= MAX_KEY_LENGTH) {
            return span(whole);
        }
        int headEnd = whole.offsetByCodePoints(0, MAX_KEY_LENGTH / 2);
        int tailStart = whole.offsetByCodePoints(whole.length(), 1 - MAX_KEY_LENGTH / 2);
        return span(whole.substring(0, headEnd) + "…" + whole.substring(tailStart))
                .withTitle(whole);
    }

    /** A {@link #key} that leads to all its rows. */
    public static DomContent keyLink(String key) {
        return keyLink(key, address("find", Map.of("q", key)));
    }

    /** A {@link #key} as a link. A short one stays on one line. */
    public static DomContent keyLink(String key, String address) {
        return a(key(key)).withHref(address).withCondClass(key.length() <= SHORT_KEY_LENGTH, "short");
    }

    /** Rounds down to one unit. A negative duration, which differing clocks cause, is shown as zero. */
    public static String duration(Duration duration) {
        long seconds = Math.max(0, duration.toSeconds());
        if (seconds < 120) {
            return seconds + " s";
        }
        if (duration.toHours() < 2) {
            return duration.toMinutes() + " min";
        }
        return duration.toDays() < 2 ? duration.toHours() + " h" : number(duration.toDays()) + " days";
    }

    /** Quotes the arguments for a POSIX shell, so that pasting the line runs nothing from a row. */
    public static String commandLine(List<String> arguments) {
        return ShellText.commandLine(arguments);
    }
}
