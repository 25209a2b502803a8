package io.tailrace.executor.handler;

import io.tailrace.contract.name.RowName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The registry of payload version converters ({@link Upcaster}s), by name and input version. Immutable. */
public final class Upcasters {

    static final Upcasters NONE = new Upcasters(Map.of());

    /** An upcaster that Tailrace has built around an application's function. For Tailrace's own modules. */
    public interface OfFunction {
        /** Returns the function as the application has passed it. */
        Object function();
    }

    private record Input(String name, int version) {}

    private final Map<Input, Upcaster> byInput;

    private Upcasters(Map<Input, Upcaster> byInput) {
        this.byInput = byInput;
    }

    /** Names the application's code for a message: the upcaster's class, or the class in which its lambda stands. */
    public static String describe(Upcaster upcaster) {
        Object code = upcaster instanceof OfFunction adapter ? adapter.function() : upcaster;
        Class<?> type = code.getClass();
        return type.isHidden() ? "the upcaster in " + type.getNestHost().getName() : type.getName();
    }

    /** Returns the upcasters from version {@code from} to version {@code last}, stopping at the first gap. */
    public List<Upcaster> chain(String nameWithoutVersion, int from, int last) {
        List<Upcaster> chain = new ArrayList<>();
        for (int version = from; version < last; version++) {
            Upcaster next = byInput.get(new Input(nameWithoutVersion, version));
            if (next == null) {
                break;
            }
            chain.add(next);
        }
        return chain;
    }

    /** Returns a copy with one more upcaster, whose name the caller has parsed. */
    Upcasters with(RowName name, Upcaster upcaster) {
        String owner = describe(upcaster);
        if (name.suffixVersion().isPresent()) {
            throw new IllegalArgumentException(
                    "%s declares from() and the versioned name '%s'; remove the version from the name"
                            .formatted(owner, name.text()));
        }
        if (upcaster.from() < 1) {
            throw new IllegalArgumentException("%s upcasts version %d of '%s'; the first version is 1"
                    .formatted(owner, upcaster.from(), name.text()));
        }
        Map<Input, Upcaster> all = new HashMap<>(byInput);
        Upcaster other = all.put(new Input(name.text(), upcaster.from()), upcaster);
        if (other != null) {
            throw new IllegalArgumentException("both %s and %s upcast version %d of '%s'; remove one of them"
                    .formatted(describe(other), owner, upcaster.from(), name.text()));
        }
        return new Upcasters(all);
    }
}
