package io.tailrace.console.web;

import static j2html.TagCreator.button;
import static j2html.TagCreator.each;
import static j2html.TagCreator.form;
import static j2html.TagCreator.p;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Snapshot;
import io.tailrace.contract.Deadline;
import j2html.tags.DomContent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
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

    private final Deadline deadline = Deadline.after(MAX_WAIT);
    private final Request request;
    private final boolean readOnly;
    private final Map<String, String> tokens;
    private final List<Snapshot.State<?>> states = new ArrayList<>();

    /** @param tokens hidden fields for each action form */
    public Visit(Request request, boolean readOnly, Map<String, String> tokens) {
        this.request = request;
        this.readOnly = readOnly;
        this.tokens = tokens;
    }

    public Request request() {
        return request;
    }

    public boolean readOnly() {
        return readOnly;
    }

    /** Returns the last value; empty while there is none. The layout shows its age and any error. */
    public <T> Optional<T> read(Snapshot<T> snapshot) {
        Snapshot.State<T> state = snapshot.get(deadline);
        states.add(state);
        return state.value();
    }

    /** For data that the page can do without: empty after a failed read, and the layout shows neither age nor error. */
    public <T> Optional<T> tryRead(Snapshot<T> snapshot) {
        Snapshot.State<T> state = snapshot.get(deadline);
        return state.value().filter(any -> state.error().isEmpty());
    }

    /** Renders the last value, or a placeholder. */
    public <T> DomContent show(Snapshot<T> snapshot, Function<T, DomContent> render) {
        return read(snapshot).map(render).orElseGet(() -> p("Not known yet.").withClass("muted"));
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
        return states.stream().anyMatch(Snapshot.State::isLoading);
    }

    Optional<Instant> oldestRead() {
        return states.stream().flatMap(state -> state.readAt().stream()).min(Comparator.naturalOrder());
    }

    List<String> errors() {
        return states.stream()
                .flatMap(state -> state.error().stream())
                .distinct()
                .toList();
    }
}
