package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.dd;
import static j2html.TagCreator.details;
import static j2html.TagCreator.div;
import static j2html.TagCreator.dl;
import static j2html.TagCreator.dt;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.li;
import static j2html.TagCreator.ol;
import static j2html.TagCreator.p;
import static j2html.TagCreator.span;
import static j2html.TagCreator.summary;
import static j2html.TagCreator.text;
import static j2html.TagCreator.time;

import io.tailrace.console.pages.ChartAxes.Unit;
import io.tailrace.console.pages.TimeChart.Plot;
import io.tailrace.console.pages.TimeChart.Series;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Ui;
import io.tailrace.contract.Plural;
import io.tailrace.contract.history.OutcomeCounts;
import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.history.Subject;
import io.tailrace.contract.history.Times;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.TimeText;
import io.tailrace.operations.history.History;
import io.tailrace.operations.history.History.Interval;
import io.tailrace.operations.history.HistoryText;
import io.tailrace.operations.history.IncidentEntry;
import j2html.tags.DomContent;
import java.time.Duration;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Renders one history: its sums, charts, incidents and names. */
final class HistoryView {

    private static final int FIRST_INCIDENTS = 8;
    private static final int OVERVIEW_INCIDENTS = 4;

    private static final Plot EVENTS = new Plot(
            "Events delivered",
            Unit.COUNT,
            List.of(Reporter.ROUTER),
            List.of(new Series(
                    "delivered", "done", interval -> interval.events().rows())));
    private static final Plot HANDLED = new Plot(
            "Completed by handlers",
            Unit.COUNT,
            List.of(Reporter.EXECUTOR),
            List.of(new Series(
                    "completed", "done", interval -> interval.handlers().rows())));
    private static final Series FAILED =
            new Series("failures", "failed", interval -> interval.total().failed());
    private static final Series DEAD =
            new Series("dead letters", "dead", interval -> interval.total().dead());
    private static final Plot FAILURES =
            new Plot("Failures", Unit.COUNT, Reporter.COUNTING_PARTS, List.of(FAILED, DEAD));
    private static final Plot OVERVIEW = new Plot(
            "Rows",
            Unit.COUNT,
            Reporter.COUNTING_PARTS,
            List.of(
                    new Series(
                            "delivered or completed",
                            "done",
                            interval -> interval.total().rows()),
                    FAILED,
                    DEAD));
    private static final Plot LATENESS = timesPlot("Lateness", Reporter.COUNTING_PARTS, OutcomeCounts::lateness);
    private static final Plot DURATION = timesPlot("Handler duration", HANDLED.parts(), OutcomeCounts::duration);

    private final History history;
    private final ZoneId zone;
    private final TimeChart chart;

    /** @param name the name that the history is limited to; may be empty */
    HistoryView(History history, ZoneId zone, String name) {
        this.history = history;
        this.zone = zone;
        this.chart = new TimeChart(history, zone, name);
    }

    private static Plot timesPlot(String title, List<String> parts, Function<OutcomeCounts, Times> times) {
        return new Plot(
                title,
                Unit.MICROSECONDS,
                parts,
                List.of(
                        new Series(
                                "longest",
                                "longest",
                                interval -> times.apply(interval.total()).maxMicros()),
                        new Series(
                                "mean",
                                "done",
                                interval -> TimeUnit.MICROSECONDS.convert(
                                        times.apply(interval.total()).mean().orElse(Duration.ZERO)))));
    }

    DomContent page(Request request) {
        DomContent problem = each(history.problem().stream().map(cause -> Ui.notice(Ui.Tone.WARN, text(cause))));
        if (history.isEmpty()) {
            return each(problem, card(OVERVIEW));
        }
        return each(
                problem,
                sums(),
                div(
                                div(chart.drawWithIncidents(FAILURES)).withClass("card"),
                                card(EVENTS),
                                card(HANDLED),
                                card(LATENESS),
                                card(DURATION))
                        .withClass("time-charts"),
                p("Times are in %s. The dots above the failures are incidents, and a number counts those that are close together.%s"
                                .formatted(
                                        zone.normalized().equals(ZoneOffset.UTC) ? "UTC" : zone.getId(),
                                        history.step().toMinutes() > 1
                                                ? " Click a bar or a dot to see its hour by the minute."
                                                : ""))
                        .withClass("note"),
                h2("Incidents"),
                allIncidents(),
                h2("By name"),
                div(Paging.show(request, history.names(), names -> nameTable(request, names)))
                        .withClass("by-name"));
    }

    /** The home page's chart. */
    DomContent overviewChart() {
        return each(
                chart.drawWithIncidents(OVERVIEW),
                each(history.problem().stream().map(cause -> p(cause).withClass("note"))));
    }

    /** The newest few, and trouble before starts and stops. */
    DomContent latestIncidents() {
        List<IncidentEntry> newest = history.incidents().stream()
                .sorted(Comparator.comparing(IncidentEntry::isTrouble).reversed())
                .limit(OVERVIEW_INCIDENTS)
                .toList();
        return newest.isEmpty() ? p("None was recorded in the last hour.").withClass("muted") : incidents(newest);
    }

    private DomContent card(Plot plot) {
        return div(chart.draw(plot)).withClass("card");
    }

    private DomContent sums() {
        OutcomeCounts total = history.total();
        return dl(
                        sum(
                                "Events delivered",
                                EVENTS,
                                history.sum(Interval::events).rows(),
                                ""),
                        sum(
                                "Completed by handlers",
                                HANDLED,
                                history.sum(Interval::handlers).rows(),
                                ""),
                        sum("Failures", FAILURES, total.failed(), Ui.Tone.WARN.cssClass()),
                        sum("New dead letters", EVENTS, total.dead(), Ui.Tone.BAD.cssClass()))
                .withClass("sums");
    }

    /** @param source a plot of the part that counts the value */
    private DomContent sum(String label, Plot source, long value, String style) {
        boolean isKnown = source.parts().stream().anyMatch(history::hasReportsOf);
        return div(
                dt(label),
                isKnown
                        ? dd(Ui.number(value)).withCondClass(value > 0, style)
                        : dd("not recorded").withClass("muted"));
    }

    private DomContent allIncidents() {
        List<IncidentEntry> all = history.incidents();
        if (all.isEmpty()) {
            return Ui.empty(HistoryText.NO_INCIDENTS);
        }
        int first = Math.min(all.size(), FIRST_INCIDENTS);
        return div(incidents(all.subList(0, first)))
                .condWith(
                        all.size() > first,
                        details(
                                summary(Plural.of(all.size() - first, "earlier incident")),
                                incidents(all.subList(first, all.size()))))
                .condWith(
                        history.omitsIncidents(),
                        p(HistoryText.OMITTED_INCIDENTS).withClass("muted"))
                .withClass("card");
    }

    private DomContent incidents(List<IncidentEntry> incidents) {
        return ol().withClass("incidents")
                .with(incidents.stream()
                        .map(incident -> Ui.item(List.of(incident.kind(), incident.subject(), incident.since()), li())
                                .with(
                                        a(time(ChartAxes.dayAndTime(incident.since(), zone))
                                                        .attr("datetime", incident.since()))
                                                .withHref(chart.zoomAddress(incident.since()))
                                                .withTitle(TimeText.format(incident.since(), zone)),
                                        span(text(incident.text() + " "), nextStep(incident)),
                                        span(incident.length()).withClass("length"))
                                .withClass(TimeChart.tone(incident).cssClass())));
    }

    private DomContent nextStep(IncidentEntry incident) {
        return switch (incident.kind()) {
            case DEAD_LETTERS -> lettersLink("See dead letters", incident.subject());
            case FAILING -> incident.subject().hasRowName() ? rowsLink("See rows", incident.subject()) : text("");
            case PAUSED -> incident.ongoing() ? Ui.link("See pauses", "names", Map.of()) : text("");
            default -> text("");
        };
    }

    private DomContent nameTable(Request request, List<History.Name> names) {
        return Ui.table(
                List.of(
                        "Name",
                        "Channel",
                        "Done",
                        "Failures",
                        "Dead",
                        "Lateness (mean / max)",
                        "Duration (mean / max)"),
                names,
                History.Name::subject,
                name -> {
                    Subject subject = name.subject();
                    OutcomeCounts tally = name.tally();
                    return List.of(
                            Ui.link(
                                    subject.name(),
                                    "history",
                                    Map.of(
                                            "name",
                                            subject.name(),
                                            "since",
                                            request.parameter("since").orElse(""),
                                            "until",
                                            request.parameter("until").orElse(""))),
                            text(subject.channel()),
                            subject.hasRowName()
                                    ? rowsLink(Ui.number(tally.rows()), subject)
                                    : text(Ui.number(tally.rows())),
                            text(Ui.number(tally.failed())),
                            tally.dead() > 0 ? lettersLink(Ui.number(tally.dead()), subject) : text("0"),
                            text(HistoryText.meanAndMax(tally.lateness())),
                            text(HistoryText.meanAndMax(tally.duration())));
                },
                "No rows in this time.");
    }

    private DomContent rowsLink(String label, Subject subject) {
        return link(
                label,
                "rows",
                Map.of(
                        "kind",
                        subject.channel().equals(Topics.COMMANDS) ? "commands" : "events",
                        "name",
                        subject.name()));
    }

    private DomContent lettersLink(String label, Subject subject) {
        return link(
                label,
                "dead-letters",
                Map.of("channel", subject.channel(), "name", subject.hasRowName() ? subject.name() : ""));
    }

    /** A link to a list of the same window of time. */
    private DomContent link(String label, String path, Map<String, String> filter) {
        Map<String, String> parameters = new HashMap<>(filter);
        parameters.put("since", TimeText.format(history.window().since(), zone));
        if (!history.window().contains(history.readAt())) {
            parameters.put("until", TimeText.format(history.window().until(), zone));
        }
        return Ui.link(label, path, parameters);
    }
}
