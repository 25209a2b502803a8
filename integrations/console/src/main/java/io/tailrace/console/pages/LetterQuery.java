package io.tailrace.console.pages;

import io.tailrace.console.data.Backend;
import io.tailrace.console.web.BadRequestException;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.TimeFields;
import io.tailrace.console.web.Ui;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.TypedText;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.DeadLetterGroups.Group;
import io.tailrace.operations.deadletter.ErrorPattern;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The criteria that select dead letters in the console, as URL parameters, as a filter, and as options of
 * {@code tailrace dlq}.
 *
 * @param parameters named like the options, and {@link LetterTicks#PARAMETER}; unknown and empty ones are dropped
 */
record LetterQuery(Map<String, String> parameters) {

    private static final List<String> NAMES =
            List.of("channel", "id", "name", "reason", "error", "key", "tenant", "text", "since", "until");

    LetterQuery {
        Map<String, String> known = new HashMap<>(parameters);
        known.keySet().removeIf(name -> !NAMES.contains(name) && !name.equals(LetterTicks.PARAMETER));
        // Spaces may be part of a key, tenant or id.
        known.replaceAll((name, value) -> Set.of("key", "tenant", "id").contains(name) ? value : TypedText.trim(value));
        known.values().removeIf(String::isEmpty);
        parameters = Map.copyOf(known);
    }

    static LetterQuery of(Request request) {
        return new LetterQuery(request.parameters())
                .with(
                        LetterTicks.PARAMETER,
                        LetterTicks.of(request).map(LetterTicks::encode).orElse(""));
    }

    /** Names exactly these dead letters of one channel. Only the command line accepts more than one. */
    static LetterQuery of(List<DeadLetter> letters) {
        String ids = letters.stream().map(DeadLetter::letterId).collect(Collectors.joining(","));
        return new LetterQuery(Map.of("channel", letters.getFirst().channel(), "id", ids));
    }

    /** An empty value removes the parameter. */
    LetterQuery with(String name, String value) {
        Map<String, String> changed = new HashMap<>(parameters);
        changed.put(name, value);
        return new LetterQuery(changed);
    }

    LetterQuery narrowedTo(Group group) {
        DeadLetter letter = group.latest();
        // A malformed row's name may have spaces around it.
        String name = letter.name().equals(TypedText.trim(letter.name())) ? letter.name() : "*" + letter.name() + "*";
        return with("channel", letter.channel())
                .with("name", name)
                .with("reason", letter.reason())
                .with("error", letter.errorId());
    }

    Optional<String> get(String name) {
        return Optional.ofNullable(parameters.get(name));
    }

    /** Returns the ticks, which narrow the result of the {@link #filter}. No command has an option for them. */
    Optional<LetterTicks> ticks() {
        return get(LetterTicks.PARAMETER).map(LetterTicks::parse);
    }

    /** Returns the address of the list, with the filter but without the ticks. */
    String listAddress() {
        return with(LetterTicks.PARAMETER, "").address("letters");
    }

    /** Returns the selected channel, or all. */
    List<String> channels(Backend backend) {
        get("channel").ifPresent(backend::requireChannel);
        return get("channel").map(List::of).orElse(backend.config().channels());
    }

    /** @param window the meaning of {@code since} and {@code until}, from {@link TimeFields} */
    DeadLetterFilter filter(TimeWindow window) {
        if (!get("error").map(ErrorPattern::isId).orElse(true)) {
            throw new BadRequestException("'error' takes the id from a group's link. Use 'text' to search messages.");
        }
        DeadLetterFilter exact = new DeadLetterFilter(
                        get("id").map(Set::of).orElse(Set.of()),
                        get("reason"),
                        get("name"),
                        get("key"),
                        Integer.MAX_VALUE)
                .withError(get("error"))
                .withText(get("text"))
                .withTenant(get("tenant"))
                .failedIn(window);
        // The ticks name their letters themselves, and the list in which they were set was a search.
        return ticks().isPresent() ? exact.asSearch() : exact;
    }

    String address(String path) {
        return Ui.address(path, parameters);
    }

    /** Like {@link #command(String...)}, with times that mean the same in a terminal of another zone. */
    List<String> command(TimeFields times, String... verb) {
        List<String> words = with("since", "").with("until", "").command(verb);
        words.addAll(times.options());
        return words;
    }

    /** Returns the given words, followed by the options. */
    List<String> command(String... verb) {
        List<String> words = new ArrayList<>(List.of(verb));
        for (String name : NAMES) {
            // On its own, such a value would be read as an option or as a file of arguments.
            get(name)
                    .ifPresent(value -> words.addAll(
                            value.startsWith("-") || value.startsWith("@")
                                    ? List.of("--" + name + "=" + value)
                                    : List.of("--" + name, value)));
        }
        return words;
    }
}
