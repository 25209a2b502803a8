package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.code;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.li;
import static j2html.TagCreator.ol;
import static j2html.TagCreator.p;
import static j2html.TagCreator.section;
import static j2html.TagCreator.span;
import static j2html.TagCreator.tag;
import static j2html.TagCreator.text;

import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.DurationText;
import io.tailrace.operations.ShellText;
import io.tailrace.operations.TimeText;
import io.tailrace.operations.search.Story;
import io.tailrace.operations.search.StuckRow;
import io.tailrace.operations.trace.RowTrace;
import j2html.tags.ContainerTag;
import j2html.tags.DomContent;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Draws a story: its stuck rows with their remedies, and then the tree on one time axis. */
final class StoryView {

    /** {@code story.css} indents this many levels. */
    private static final int MAX_DEPTH = 6;

    /** Steps that together take less than this are not worth most of an axis. */
    private static final Duration LEAST_PLAIN_OF_ROWS = Duration.ofMillis(100);

    /** The axis of one job belongs to its runs, even if the way to its first run was slow. */
    private static final Duration LEAST_PLAIN_OF_JOB = Duration.ofSeconds(5);

    private final Visit visit;
    private final Story story;
    private final RowDetails rowDetails;
    private final Instant start;
    private final StoryAxis axis;

    StoryView(Visit visit, Story story, RowDetails rowDetails) {
        this.visit = visit;
        this.story = story;
        this.rowDetails = rowDetails;
        this.start = story.start();
        Stream<Instant> times = story.lines().stream()
                .flatMap(line -> Stream.concat(
                        Stream.of(from(line), to(line)), steps(line).map(RowTrace.Step::at)));
        boolean isOfJob = story.lines().size() == 1
                || story.lines().stream()
                        .anyMatch(line ->
                                isCurrent(line) && line.delivery().channel().equals(Topics.COMMANDS));
        this.axis = new StoryAxis(
                Stream.concat(Stream.of(start), times).toList(), isOfJob ? LEAST_PLAIN_OF_JOB : LEAST_PLAIN_OF_ROWS);
    }

    DomContent render() {
        Tone tone = story.isAllDone()
                ? Tone.GOOD
                : story.troubles().stream()
                        .findFirst()
                        .map(each -> tone(each.line()))
                        .orElse(Tone.MUTED);
        return div(
                        p(story.verdict()).withClasses("story-verdict", tone.cssClass()),
                        div(each(story.mainTroubles(), this::trouble)))
                .condWith(
                        !story.lines().isEmpty(),
                        div(head(), ol(each(story.lines(), this::line))).withClass("story"))
                .condWith(
                        !axis.cuts().isEmpty(),
                        p("A shaded band is a long wait or run, drawn shorter.").withClass("note"));
    }

    private DomContent trouble(StuckRow trouble) {
        Story.Line line = trouble.line();
        return Ui.item(identity(line), section())
                .with(
                        div(h2(a(Ui.name(trouble.subject())).withHref(address(line))), p(line.outcome()))
                                .condWith(!trouble.error().isEmpty(), p(code(trouble.error())))
                                .with(trouble.deadSince().stream().map(at -> p(text("Dead since "), Ui.time(at))))
                                .with(line.delivery().progress().until().stream()
                                        .map(at -> p(text("Next try at "), Ui.time(at)))),
                        div(
                                p(trouble.remedy()),
                                rowDetails.actions(visit, line.id(), line.row(), line.delivery()),
                                code(ShellText.commandLine(trouble.command())).withClass("shell")))
                .withClasses("stuck", tone(line).cssClass());
    }

    private static Object identity(Story.Line line) {
        return List.of(line.id(), line.row().source(), line.delivery().channel());
    }

    private DomContent head() {
        Stream<DomContent> ticks = axis.ticks().stream().map(tick -> label(tick.share(), tick.label()));
        Stream<DomContent> cuts = axis.cuts().stream()
                .map(cut -> label((cut.from() + cut.to()) / 2, DurationText.of(cut.length()))
                        .withClass("cut-label"));
        return div(
                        div(text("From "), Ui.time(start)),
                        div(tag("svg").with(grid()).with(ticks).with(cuts)).withClass("story-bar"),
                        div("Took").withClass("story-took"))
                .withClass("story-head");
    }

    private static ContainerTag<?> label(double share, String text) {
        return tag("text").withText(text).attr("x", TimeChart.percent(share)).attr("y", "50%");
    }

    /** The lines of the ticks, and a band for each shortened wait. */
    private DomContent grid() {
        return each(
                each(
                        axis.ticks(),
                        tick -> tag("rect")
                                .withClass("tick")
                                .attr("x", TimeChart.percent(tick.share()))
                                .attr("width", 1)
                                .attr("height", "100%")),
                each(
                        axis.cuts(),
                        cut -> tag("rect")
                                .withClass("cut")
                                .attr("x", TimeChart.percent(cut.from()))
                                .attr("width", TimeChart.percent(cut.to() - cut.from()))
                                .attr("height", "100%")
                                .with(tag("title")
                                        .withText("%s, drawn shorter".formatted(DurationText.of(cut.length()))))));
    }

    private boolean isCurrent(Story.Line line) {
        return !line.isSubscription()
                && story.row().filter(trace -> trace.id().equals(line.id())).isPresent();
    }

    private DomContent line(Story.Line line) {
        var kind = span(" " + line.kind()).withClass("story-kind");
        story.otherKey(line).ifPresent(key -> kind.with(text(" of "), Ui.keyLink(key)));
        String took = line.duration(story.readAt())
                .map(time -> DurationText.of(time) + (line.isUnderWay() ? " so far" : ""))
                .orElse("");
        return Ui.item(identity(line), li())
                .with(
                        div(
                                        a(Ui.key(line.title().isEmpty() ? line.id() : line.title()))
                                                .withHref(address(line)),
                                        kind)
                                .withClasses("story-name", "depth-" + Math.min(line.depth(), MAX_DEPTH)),
                        div(line.outcome()).withClass("story-state"),
                        div(bar(line)).withClass("story-bar"),
                        div(took).withClass("story-took"))
                .withClass(tone(line).cssClass())
                .attr("aria-level", line.depth() + 1)
                .condAttr(isCurrent(line), "aria-current", "true");
    }

    /** An SVG, because the content security policy forbids inline styles. */
    private DomContent bar(Story.Line line) {
        Instant from = from(line);
        Instant to = to(line);
        Stream<DomContent> marks = steps(line)
                .map(step -> tag("circle")
                        .attr("cx", position(step.at()))
                        .attr("cy", "50%")
                        .attr("r", 4.5)
                        .withCondClass(step.kind() == RowTrace.Step.Kind.FAILED, "bad")
                        .with(tag("title")
                                .withText("%s: %s, %s after the insert"
                                        .formatted(
                                                step.text(),
                                                TimeText.format(step.at(), visit.zone()),
                                                DurationText.of(Duration.between(from, step.at()))))));
        return tag("svg")
                .attr("role", "img")
                .attr("aria-label", "Written at " + TimeText.format(from, visit.zone()))
                .with(grid())
                .with(tag("line")
                        .attr("x1", position(from))
                        .attr("x2", position(to))
                        .attr("y1", "50%")
                        .attr("y2", "50%"))
                .with(axis.cuts().stream()
                        .filter(cut -> axis.share(from) <= cut.from() && cut.to() <= axis.share(to))
                        .map(cut -> label((cut.from() + cut.to()) / 2, "//").withClass("break")))
                .with(marks);
    }

    private String position(Instant time) {
        return TimeChart.percent(axis.share(time));
    }

    private Tone tone(Story.Line line) {
        Tone ofState = RowDetails.tone(line.state());
        return ofState == Tone.MUTED && story.isStuck(line) ? Tone.WARN : ofState;
    }

    private Instant from(Story.Line line) {
        return line.start().orElse(start);
    }

    private Instant to(Story.Line line) {
        return from(line).plus(line.duration(story.readAt()).orElse(Duration.ZERO));
    }

    private Stream<RowTrace.Step> steps(Story.Line line) {
        Instant from = from(line);
        Instant end = to(line).plusMillis(1);
        return line.delivery().steps().stream()
                .filter(step -> !step.at().isBefore(from) && step.at().isBefore(end));
    }

    private static String address(Story.Line line) {
        return Ui.address("row", Map.of("id", line.id()));
    }
}
