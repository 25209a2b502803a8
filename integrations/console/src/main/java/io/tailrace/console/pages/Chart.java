package io.tailrace.console.pages;

import static j2html.TagCreator.figcaption;
import static j2html.TagCreator.figure;
import static j2html.TagCreator.h3;
import static j2html.TagCreator.tag;

import io.tailrace.console.web.Ui;
import j2html.tags.DomContent;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.DoubleFunction;

/** A console chart of one value over the last hour, as SVG. It is sampled only while a page shows it. Thread-safe. */
final class Chart {

    private static final Duration HISTORY = Duration.ofHours(1);
    private static final long MIN_SPAN_SECONDS = 60;
    private static final int WIDTH = 600;
    private static final int HEIGHT = 60;

    private final String title;
    private final DoubleFunction<String> format;
    private final Duration maxGap;
    private final NavigableMap<Instant, Double> samples = new TreeMap<>();

    /** @param maxGap the line is interrupted between samples that are further apart */
    Chart(String title, DoubleFunction<String> format, Duration maxGap) {
        this.title = title;
        this.format = format;
        this.maxGap = maxGap;
    }

    synchronized void add(Instant at, double value) {
        samples.put(at, value);
    }

    synchronized DomContent render(Instant now) {
        samples.headMap(now.minus(HISTORY)).clear();
        if (samples.isEmpty()) {
            return figure(h3(title), figcaption("No samples yet").withClass("muted"))
                    .withClass("card");
        }
        Duration span = Duration.ofSeconds(Math.max(
                MIN_SPAN_SECONDS, Duration.between(samples.firstKey(), now).toSeconds()));
        double peak = Collections.max(samples.values());
        StringBuilder line = new StringBuilder();
        Instant previous = Instant.MIN;
        for (var sample : samples.entrySet()) {
            long x = WIDTH - WIDTH * Duration.between(sample.getKey(), now).toSeconds() / span.toSeconds();
            long y = HEIGHT - Math.round(HEIGHT * sample.getValue() / Math.max(1, peak));
            // A line of length zero shows a single sample as a dot.
            line.append((previous.plus(maxGap).isBefore(sample.getKey()) ? "M%s %sh0" : "L%s %s").formatted(x, y));
            previous = sample.getKey();
        }
        String summary = "Latest %s, peak %s in the last %s"
                .formatted(format.apply(samples.lastEntry().getValue()), format.apply(peak), Ui.duration(span));
        DomContent svg = tag("svg")
                .with(tag("path").attr("d", line))
                .withClass("chart")
                .attr("viewBox", "-4 -2 %s %s".formatted(WIDTH + 8, HEIGHT + 4))
                .attr("preserveAspectRatio", "none")
                .attr("aria-hidden", "true");
        return figure(h3(title), svg, figcaption(summary).withClass("muted")).withClass("card");
    }
}
