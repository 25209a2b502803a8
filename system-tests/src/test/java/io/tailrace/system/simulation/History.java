package io.tailrace.system.simulation;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A sequence of simulation steps and the router settings to run them with.
 *
 * <p>The text form has one step per line: the record's name and its values, as in {@code Command c1 k1 PT0S F}. An
 * empty string is written as {@code -}.
 *
 * @param laneRows maximum number of rows in a lane
 * @param atLeastOnce {@code router.guarantee}
 */
record History(int laneRows, boolean atLeastOnce, List<Step> steps) {

    private static final String EMPTY = "-";

    History {
        steps = List.copyOf(steps);
    }

    History with(List<Step> others) {
        return new History(laneRows, atLeastOnce, others);
    }

    long count(Class<? extends Step> kind) {
        return steps.stream().filter(kind::isInstance).count();
    }

    /** Parses the output of {@link #toString()}. */
    static History parse(String text) {
        List<String> lines =
                text.lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
        String[] setup = lines.get(0).split(" ", -1);
        return new History(
                Integer.parseInt(setup[1]),
                setup[2].equals("at-least-once"),
                lines.stream().skip(1).map(History::step).toList());
    }

    private static Step step(String line) {
        String[] words = line.split(" +", -1);
        Class<?> type = Arrays.stream(Step.class.getPermittedSubclasses())
                .filter(each -> each.getSimpleName().equals(words[0]))
                .findAny()
                .orElseThrow(() -> new IllegalArgumentException("Unknown step " + words[0]));
        RecordComponent[] parts = type.getRecordComponents();
        Object[] values = new Object[parts.length];
        for (int i = 0; i < parts.length; i++) {
            values[i] = value(parts[i].getType(), words[i + 1]);
        }
        try {
            Constructor<?> constructor = type.getDeclaredConstructor(
                    Arrays.stream(parts).map(RecordComponent::getType).toArray(Class[]::new));
            return (Step) constructor.newInstance(values);
        } catch (ReflectiveOperationException broken) {
            throw new IllegalArgumentException(line, broken);
        }
    }

    private static Object value(Class<?> type, String word) {
        if (type == int.class) {
            return Integer.parseInt(word);
        }
        if (type == Duration.class) {
            return Duration.parse(word);
        }
        if (type.isEnum()) {
            return Arrays.stream(type.getEnumConstants())
                    .filter(each -> each.toString().equals(word))
                    .findAny()
                    .orElseThrow();
        }
        return word.equals(EMPTY) ? "" : word;
    }

    @Override
    public String toString() {
        String setup = "lanes %d %s".formatted(laneRows, atLeastOnce ? "at-least-once" : "exactly-once");
        return Stream.concat(Stream.of(setup), steps.stream().map(History::text))
                .collect(Collectors.joining("\n"));
    }

    private static String text(Step step) {
        return Stream.concat(
                        Stream.of(step.getClass().getSimpleName()),
                        Arrays.stream(step.getClass().getRecordComponents()).map(part -> text(step, part)))
                .collect(Collectors.joining(" "));
    }

    private static String text(Step step, RecordComponent part) {
        try {
            String value = part.getAccessor().invoke(step).toString();
            return value.isEmpty() ? EMPTY : value;
        } catch (IllegalAccessException | InvocationTargetException broken) {
            throw new IllegalStateException(String.format(Locale.ROOT, "%s of %s", part, step), broken);
        }
    }
}
