package io.tailrace.console.web;

import static j2html.TagCreator.button;
import static j2html.TagCreator.each;
import static j2html.TagCreator.form;
import static j2html.TagCreator.span;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Snapshot;
import io.tailrace.contract.Deadline;
import io.tailrace.operations.status.Reading;
import j2html.tags.DomContent;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The context in which one console page is rendered for one HTTP request. It collects the age and the errors of the
 * data used. Not thread-safe.
 */
public final class Visit {

    /** How long a page waits for all its data together. It then shows what it has. */
    private static final Duration MAX_WAIT = Duration.ofMillis(100);

    /** Data of this age is marked as old. {@code console.js} has the same limit. */
    private static final Duration OLD = Duration.ofSeconds(15);

    private final Deadline deadline = Deadline.after(MAX_WAIT);
    private final Request request;
    private final boolean readOnly;
    private final Map<String, String> tokens;
    private final List<Snapshot.State<?>> states = new ArrayList<>();
    private final Map<Snapshot<?>, Duration> ages = new HashMap<>();
    private boolean isReplacingOldData;

    /** @param tokens hidden fields for each action form */
    public Visit(Request request, boolean readOnly, Map<String, String> tokens) {
        this.request = request;
        this.readOnly = readOnly;
        this.tokens = tokens;
    }

    public Request request() {
        return request;
    }

    /** The browser's time zone; UTC until its script has run. */
    public ZoneId zone() {
        return BrowserZone.of(request);
    }

    public boolean readOnly() {
        return readOnly;
    }

    /** Returns the last value; empty while there is none. The layout shows its age and any error. */
    public <T> Optional<T> read(Snapshot<T> snapshot) {
        Snapshot.State<T> state = snapshot.get(deadline);
        states.add(state);
        snapshot.age(state).ifPresent(age -> ages.put(snapshot, age));
        isReplacingOldData |= isOld(snapshot) && state.error().isEmpty() && snapshot.isSuperseded(state);
        return state.value();
    }

    /** For data that the page can do without: empty after a failed read, and the layout shows neither age nor error. */
    public <T> Optional<T> tryRead(Snapshot<T> snapshot) {
        Snapshot.State<T> state = snapshot.get(deadline);
        return state.value().filter(_ -> state.error().isEmpty());
    }

    /**
     * For a figure beside the page's content, such as a tab's count. It waits only if there is no usable value, and the
     * layout shows neither age nor error.
     */
    public <T> Reading<T> glance(Snapshot<T> snapshot) {
        Snapshot.State<T> state = snapshot.get(Deadline.after(Duration.ZERO));
        if (state.isLoading() || snapshot.isLeftOver(state)) {
            state = snapshot.get(deadline);
        }
        if (state.error().isPresent()) {
            return Reading.failed(state.error().get());
        }
        return state.isLoading() || snapshot.isLeftOver(state)
                ? Reading.pending()
                : new Reading<>(state.value(), Optional.empty());
    }

    /** Renders the last value, under its age if it is old, or a placeholder. */
    public <T> DomContent show(Snapshot<T> snapshot, Function<T, DomContent> render) {
        DomContent content = read(snapshot).map(render).orElseGet(() -> Ui.empty("Not known yet."));
        return each(ageIfOld(snapshot), content);
    }

    /** Marks old data that was {@link #read}. It is always one element, so that a refresh leaves its neighbours alone. */
    public DomContent ageIfOld(Snapshot<?> snapshot) {
        return age(Optional.ofNullable(ages.get(snapshot)).filter(_ -> isOld(snapshot)));
    }

    /** Marks a figure that comes from all the data that the page has read so far. */
    public DomContent ageIfOld() {
        return age(oldest().filter(age -> age.compareTo(OLD) >= 0));
    }

    private Optional<Duration> oldest() {
        return ages.values().stream().max(Comparator.naturalOrder());
    }

    /** Says how old the oldest data is that the page has read so far. */
    public DomContent age() {
        return age(oldest());
    }

    private static DomContent age(Optional<Duration> known) {
        return known.map(age -> span(age.toSeconds() < 1 ? "as of now" : "as of " + Ui.duration(age) + " ago")
                        .withClass(age.compareTo(OLD) < 0 ? "age" : "age old")
                        .attr("data-seconds", age.toSeconds()))
                .orElseGet(() -> span().isHidden());
    }

    private boolean isOld(Snapshot<?> snapshot) {
        return ages.getOrDefault(snapshot, Duration.ZERO).compareTo(OLD) >= 0;
    }

    /** A form that posts to an action; nothing in a read-only console. */
    public DomContent action(String path, String label, Map<String, String> fields, DomContent... inputs) {
        return readOnly
                ? text("")
                : form(Ui.hidden(tokens), Ui.hidden(fields), each(inputs), button(label))
                        .withMethod("post")
                        .withAction(path);
    }

    boolean isLoading() {
        return isReplacingOldData || states.stream().anyMatch(Snapshot.State::isLoading);
    }

    List<String> errors() {
        return states.stream()
                .flatMap(state -> state.error().stream())
                .distinct()
                .toList();
    }
}
