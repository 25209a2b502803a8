package io.tailrace.console.web;

import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.input;
import static j2html.TagCreator.label;
import static j2html.TagCreator.small;
import static j2html.TagCreator.span;

import io.tailrace.operations.TimeText;
import io.tailrace.operations.TimeWindow;
import j2html.tags.DomContent;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The fields {@code since} and {@code until} of a form, read in the browser's zone. Immutable. */
public final class TimeFields {

    private static final String SINCE = "since";
    private static final String UNTIL = "until";

    private final Request request;
    private final ZoneId zone;
    private final Map<String, String> errors = new HashMap<>();
    private final Optional<TimeWindow> window;

    public TimeFields(Request request, Instant now) {
        this.request = request;
        this.zone = BrowserZone.of(request);
        boolean isSinceValid = read(SINCE, typed(SINCE), Optional.empty(), now).isPresent();
        this.window = read(UNTIL, typed(SINCE).filter(_ -> isSinceValid), typed(UNTIL), now)
                .filter(_ -> isSinceValid);
    }

    /** Returns empty if a field is wrong. The page then shows the form, and no results. */
    public Optional<TimeWindow> window() {
        return window;
    }

    /** For a request that has no form in which to show an error. */
    public TimeWindow requireWindow() {
        return window.orElseThrow(() -> new BadRequestException(String.join("; ", errors.values())));
    }

    /** Both fields, each with its error or with the time that it was taken to mean. */
    public DomContent fields() {
        return each(field("Since", SINCE, "2h, 02:00, yesterday"), field("Until", UNTIL, "now"));
    }

    /** The options that select the same window on the command line, whose zone may differ from the browser's. */
    public List<String> options() {
        List<String> words = new ArrayList<>();
        for (String name : List.of(SINCE, UNTIL)) {
            fixedTime(name)
                    .map(Instant::toString)
                    .or(() -> typed(name))
                    .ifPresent(value -> words.addAll(List.of("--" + name, value)));
        }
        return words;
    }

    private Optional<TimeWindow> read(String field, Optional<String> since, Optional<String> until, Instant now) {
        try {
            return Optional.of(TimeWindow.parse(since, until, now, zone));
        } catch (IllegalArgumentException e) {
            errors.put(field, String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }

    private Optional<String> typed(String name) {
        return request.parameter(name).map(String::strip).filter(text -> !text.isEmpty());
    }

    private Optional<Instant> fixedTime(String name) {
        return typed(name)
                .filter(text -> !TimeText.isAge(text))
                .flatMap(_ -> window)
                .map(name.equals(SINCE) ? TimeWindow::since : TimeWindow::until);
    }

    private DomContent field(String caption, String name, String example) {
        String note = errors.getOrDefault(
                name, fixedTime(name).map(time -> TimeText.format(time, zone)).orElse(""));
        return div(
                        label(
                                span(caption),
                                input().withName(name)
                                        .withValue(typed(name).orElse(""))
                                        .withPlaceholder(example)
                                        .attr("autocapitalize", "off")
                                        .attr("aria-describedby", name + "-note")
                                        .condAttr(errors.containsKey(name), "aria-invalid", "true")),
                        small(note).withId(name + "-note"))
                .withClass("field");
    }
}
