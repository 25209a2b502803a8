package io.tailrace.console.pages;

import static j2html.TagCreator.each;
import static j2html.TagCreator.figcaption;
import static j2html.TagCreator.figure;
import static j2html.TagCreator.span;
import static j2html.TagCreator.strong;
import static j2html.TagCreator.tag;
import static j2html.TagCreator.text;

import io.tailrace.console.pages.ChartAxes.Scale;
import io.tailrace.console.pages.ChartAxes.Tick;
import io.tailrace.console.pages.ChartAxes.Unit;
import io.tailrace.console.web.Ui;
import io.tailrace.operations.TimeText;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.history.History;
import io.tailrace.operations.history.History.Interval;
import io.tailrace.operations.history.HistoryText;
import io.tailrace.operations.history.IncidentEntry;
import j2html.tags.ContainerTag;
import j2html.tags.DomContent;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Draws a history as a bar chart in SVG, with axes and marks for the incidents. Positions are percentages, so the chart
 * fits any width without a script, and its text keeps its size.
 * Not thread-safe.
 */
final class TimeChart {

    /** The height at which the incidents are marked, above the plot. */
    private static final int MARKS_Y = -20;

    private static final double BAR_WIDTH = 0.8;
    /** Incidents within this share of the axis become one mark, so that marks do not overlap even on a phone. */
    private static final double MARK_WIDTH = 1.0 / 14;

    private static final int MAX_TOOLTIP_LINES = 6;
    private static final List<Ui.Tone> MILDEST_FIRST = List.of(Ui.Tone.MUTED, Ui.Tone.WARN, Ui.Tone.BAD);

    private final History history;
    private final ZoneId zone;
    private final String name;

    /** All charts of a page have the same links. */
    private final Map<Instant, String> zoomAddresses = new HashMap<>();

    /** @param style the CSS class of its bars */
    record Series(String label, String style, ToLongFunction<Interval> value) {}

    /**
     * @param parts those that count the values
     * @param series each is drawn in front of the one before
     */
    record Plot(String title, Unit unit, List<String> parts, List<Series> series) {}

    /** @param name the name that the history is limited to, which links keep; may be empty */
    TimeChart(History history, ZoneId zone, String name) {
        this.history = history;
        this.zone = zone;
        this.name = name;
    }

    DomContent draw(Plot plot) {
        return draw(plot, false);
    }

    /** Adds a strip with the incidents above the plot. A page has it on one chart. */
    DomContent drawWithIncidents(Plot plot) {
        return draw(plot, true);
    }

    private DomContent draw(Plot plot, boolean hasIncidents) {
        Predicate<Interval> isRecorded = history.recordedBy(plot.parts());
        long peak = history.intervals().stream()
                .flatMapToLong(interval ->
                        plot.series().stream().mapToLong(one -> one.value().applyAsLong(interval)))
                .max()
                .orElse(0);
        Scale scale = ChartAxes.scale(peak, plot.unit());
        List<TimeWindow> gaps = history.gaps(isRecorded);
        DomContent svg = tag("svg")
                .with(
                        hatch(plot, gaps),
                        tag("g").withClass("values").with(scale.ticks().stream().map(TimeChart::valueTick)),
                        tag("g").withClass("times")
                                .with(ChartAxes.times(history.window(), zone).stream()
                                        .map(TimeChart::timeTick)),
                        hasIncidents ? marks() : text(""),
                        each(history.intervals().stream()
                                .map(interval -> column(plot, scale, interval, isRecorded.test(interval)))))
                .attr("role", "img")
                .attr("aria-label", plot.title() + ", at most " + plot.unit().format(peak));
        return figure(caption(plot, !gaps.isEmpty()), svg).withClass(hasIncidents ? "time-chart marked" : "time-chart");
    }

    static Ui.Tone tone(IncidentEntry incident) {
        return switch (incident.kind()) {
            case STARTED, STOPPED, TOOK_OVER -> Ui.Tone.MUTED;
            case WAITING, PAUSED, FAILING, AWAITS_SOURCE, AWAITS_SERVICE -> Ui.Tone.WARN;
            case SILENT, FAILED, DEAD_LETTERS -> Ui.Tone.BAD;
        };
    }

    /** Returns the address of the hour around a time, by the minute. */
    String zoomAddress(Instant time) {
        return zoomAddresses.computeIfAbsent(
                time.truncatedTo(ChronoUnit.MINUTES).minus(Duration.ofMinutes(30)), this::hourAddress);
    }

    private String hourAddress(Instant since) {
        return Ui.address(
                "history",
                Map.of(
                        "since",
                        TimeText.format(since, zone),
                        "until",
                        TimeText.format(since.plus(Duration.ofHours(1)), zone),
                        "name",
                        name));
    }

    private DomContent caption(Plot plot, boolean hasGaps) {
        String unit = plot.unit() == Unit.COUNT ? "per " + HistoryText.step(history.step()) : "";
        return figcaption(strong(plot.title()), span(unit).withClass("unit"))
                .condWith(
                        plot.series().size() > 1,
                        each(plot.series().stream().map(one -> span(one.label()).withClasses("swatch", one.style()))))
                .condWith(hasGaps, span("not recorded").withClasses("swatch", "unrecorded"));
    }

    private DomContent hatch(Plot plot, List<TimeWindow> gaps) {
        String id = "hatch-" + plot.title().replace(' ', '-');
        return tag("g").with(tag("pattern")
                        .withId(id)
                        .attr("width", 6)
                        .attr("height", 6)
                        .attr("patternUnits", "userSpaceOnUse")
                        .attr("patternTransform", "rotate(45)")
                        .with(tag("rect").attr("width", 1.5).attr("height", 6)))
                .with(gaps.stream()
                        .map(gap -> rect(x(gap.since()), x(gap.until()) - x(gap.since()), 1)
                                .withClass("gap")
                                .attr("fill", "url(#" + id + ")")));
    }

    private DomContent column(Plot plot, Scale scale, Interval interval, boolean isRecorded) {
        boolean isOver = !interval.start().plus(history.step()).isAfter(history.readAt());
        double left = x(interval.start());
        double width = 1.0 / history.intervals().size();
        List<DomContent> parts = new ArrayList<>(List.of(
                tooltip(interval.start(), describe(plot, interval, isRecorded) + (isOver ? "" : " so far")),
                rect(left, width, 1).withClass("target")));
        for (Series series : plot.series()) {
            long value = series.value().applyAsLong(interval);
            if (value > 0) {
                // One failure beside thousands must still show.
                parts.add(rect(
                                left + width * (1 - BAR_WIDTH) / 2,
                                width * BAR_WIDTH,
                                Math.max(0.015, value / scale.top()))
                        .withClass(series.style() + (isOver ? "" : " so-far")));
            }
        }
        return history.step().toMinutes() == 1
                ? tag("g").with(parts)
                : zoomLink(interval.start().plus(history.step().dividedBy(2))).with(parts);
    }

    private static String describe(Plot plot, Interval interval, boolean isRecorded) {
        if (plot.series().stream().allMatch(one -> one.value().applyAsLong(interval) == 0)) {
            return isRecorded ? "none" : "not recorded";
        }
        return plot.series().stream()
                .map(one -> one.label() + " " + plot.unit().format(one.value().applyAsLong(interval)))
                .collect(Collectors.joining(", "));
    }

    private DomContent marks() {
        return each(
                line(0, MARKS_Y, "100%", MARKS_Y).withClass("strip"),
                each(clusters(history.incidents(), history.window()), this::mark));
    }

    /** Joins the incidents whose marks would overlap. Both the clusters and their members are oldest first. */
    static List<List<IncidentEntry>> clusters(List<IncidentEntry> incidents, TimeWindow window) {
        List<List<IncidentEntry>> clusters = new ArrayList<>();
        double clusterEnd = -1;
        for (IncidentEntry incident : incidents.stream()
                .sorted(Comparator.comparing(IncidentEntry::since))
                .toList()) {
            double x = ChartAxes.share(window, incident.since());
            if (x >= clusterEnd) {
                clusters.add(new ArrayList<>());
                clusterEnd = x + MARK_WIDTH;
            }
            clusters.getLast().add(incident);
        }
        return clusters;
    }

    /** Stands at the first incident, and has the colour of the worst. */
    private DomContent mark(List<IncidentEntry> cluster) {
        Instant since = cluster.getFirst().since();
        String x = percent(x(since));
        List<IncidentEntry> worstFirst = cluster.stream()
                .sorted(Comparator.comparingInt(incident -> -MILDEST_FIRST.indexOf(tone(incident))))
                .toList();
        String lines = worstFirst.stream()
                .limit(MAX_TOOLTIP_LINES)
                .map(incident -> ChartAxes.dayAndTime(incident.since(), zone) + ": " + incident.text())
                .collect(Collectors.joining("\n", "", cluster.size() > MAX_TOOLTIP_LINES ? "\n…" : ""));
        return zoomLink(since)
                .withClasses("mark", tone(worstFirst.getFirst()).cssClass())
                .with(
                        tag("title").withText(lines),
                        tag("circle").attr("cx", x).attr("cy", MARKS_Y).attr("r", cluster.size() == 1 ? 5 : 10),
                        Ui.when(
                                cluster.size() > 1,
                                tag("text")
                                        .withText(cluster.size() > 99 ? "99+" : Ui.number(cluster.size()))
                                        .attr("x", x)
                                        .attr("y", MARKS_Y)));
    }

    /** The keyboard skips these many links, and has the time fields and the list of incidents instead. */
    private ContainerTag<?> zoomLink(Instant time) {
        return tag("a").attr("href", zoomAddress(time)).attr("tabindex", -1);
    }

    private DomContent tooltip(Instant time, String text) {
        return tag("title").withText(ChartAxes.dayAndTime(time, zone) + ": " + text);
    }

    private static DomContent valueTick(Tick tick) {
        String y = percent(1 - tick.share());
        return each(
                line(0, y, "100%", y),
                tag("text").withText(tick.label()).attr("x", -6).attr("y", y));
    }

    private static DomContent timeTick(Tick tick) {
        String x = percent(tick.share());
        return each(
                line(x, "100%", x, "104%"),
                tag("text")
                        .withText(tick.label())
                        .attr("x", x)
                        .attr("y", "100%")
                        .attr("dy", 18));
    }

    private double x(Instant time) {
        return ChartAxes.share(history.window(), time);
    }

    private static ContainerTag<?> rect(double left, double width, double height) {
        return tag("rect")
                .attr("x", percent(left))
                .attr("y", percent(1 - height))
                .attr("width", percent(width))
                .attr("height", percent(height));
    }

    private static ContainerTag<?> line(Object x1, Object y1, Object x2, Object y2) {
        return tag("line").attr("x1", x1).attr("y1", y1).attr("x2", x2).attr("y2", y2);
    }

    static String percent(double share) {
        return Math.round(share * 10_000) / 100.0 + "%";
    }
}
