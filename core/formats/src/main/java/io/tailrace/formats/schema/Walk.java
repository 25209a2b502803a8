package io.tailrace.formats.schema;

import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Violation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The position of a walk through one payload, and the violations that it has found. A path becomes text only for a
 * violation. Not thread-safe.
 */
public final class Walk {

    private static final Pattern PLAIN_NAME = Pattern.compile("[\\p{L}_$@][\\p{L}\\p{N}_$@-]{0,63}");
    private static final Pattern IDENTIFIER = Pattern.compile("[A-Za-z_][A-Za-z0-9_]{0,63}");
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{C}\\p{Zl}\\p{Zp}\"]");

    private static final int FIELD = -1;
    private static final int INITIAL_DEPTH = 8;

    private final List<Violation> violations = new ArrayList<>();
    private @Nullable String[] names = new String[INITIAL_DEPTH];
    private int[] indexes = new int[INITIAL_DEPTH];
    private int depth;
    private int count;

    /** Enters a field whose name the schema declares. */
    public void enter(String name) {
        push(name, FIELD);
    }

    /** Enters an element of an array. */
    public void enter(int index) {
        push(null, index);
    }

    /** Enters a field whose name is data, such as a map's key. It is printed as {@code *}. */
    public void enterKey() {
        push(null, FIELD);
    }

    public void leave() {
        depth--;
    }

    /**
     * Records a violation at the present position.
     *
     * @param expected contains nothing from the payload
     */
    public void expected(String expected) {
        if (count++ < Checked.MAX_VIOLATIONS) {
            violations.add(new Violation(path(), expected));
        }
    }

    /** Records a field of the present object that the schema lacks. It is named only if it cannot be a secret. */
    public void unknownField(String name, boolean schemaHasSecrets) {
        boolean isNamed = !schemaHasSecrets && IDENTIFIER.matcher(name).matches();
        push(isNamed ? name : null, FIELD);
        expected(isNamed ? Violation.NO_SUCH_FIELD : Violation.ONLY_KNOWN_FIELDS);
        leave();
    }

    /** Returns the number of violations so far, including those that were not kept. */
    public int count() {
        return count;
    }

    /** Whether no further violation would be kept, so that the walk can end. */
    public boolean isFull() {
        return count >= Checked.MAX_VIOLATIONS;
    }

    public List<Violation> violations() {
        return List.copyOf(violations);
    }

    private void push(@Nullable String name, int index) {
        if (depth == indexes.length) {
            names = Arrays.copyOf(names, depth * 2);
            indexes = Arrays.copyOf(indexes, depth * 2);
        }
        names[depth] = name;
        indexes[depth++] = index;
    }

    private String path() {
        StringBuilder path = new StringBuilder(Violation.ROOT);
        for (int i = 0; i < depth; i++) {
            String name = names[i];
            if (indexes[i] != FIELD) {
                path.append('[').append(indexes[i]).append(']');
            } else if (name == null || PLAIN_NAME.matcher(name).matches()) {
                path.append('.').append(name == null ? "*" : name);
            } else {
                path.append(".\"")
                        .append(UNPRINTABLE.matcher(name).replaceAll("?"))
                        .append('"');
            }
        }
        return path.toString();
    }
}
