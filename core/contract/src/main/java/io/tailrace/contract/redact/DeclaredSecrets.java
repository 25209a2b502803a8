package io.tailrace.contract.redact;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The secrets that anybody has declared: all of them are hidden, and some are erased too. Immutable. */
public final class DeclaredSecrets {

    public static final DeclaredSecrets NONE = new DeclaredSecrets(List.of());

    private final List<DeclaredSecret> all;
    private final Secrets hidden;
    private final Secrets erased;

    /** An invalid path hides all of its rows and erases nothing. An invalid pattern matches no name. */
    public DeclaredSecrets(Collection<DeclaredSecret> all) {
        this.all = all.stream().distinct().toList();
        this.hidden = compile(this.all.stream().flatMap(DeclaredSecrets::toValid));
        this.erased = compile(
                this.all.stream().filter(each -> each.erases() && each.problem().isEmpty()));
    }

    public List<DeclaredSecret> all() {
        return all;
    }

    /** Returns the paths to hide wherever a row is shown. */
    public Secrets hidden() {
        return hidden;
    }

    /** Returns the paths to erase from finished rows. */
    public Secrets erased() {
        return erased;
    }

    /**
     * Adds the paths for a row's name to those that its record names, so that a part without a database can apply them.
     * Returns the same instance if the name has none.
     */
    public Headers mark(Headers record, boolean isCommand) {
        if (all.isEmpty()) {
            return record;
        }
        String name = record.text(HeaderName.CE_TYPE).orElse("");
        SecretPaths paths = hidden.of(name, isCommand);
        if (paths.isEmpty()) {
            return record;
        }
        Headers.Builder marked = record.toBuilder()
                .put(HeaderName.SECRETS, paths.merge(SecretPaths.of(record)).toHeader());
        if (!erased.of(name, isCommand).isEmpty()) {
            marked.put(HeaderName.SCRUB, "true");
        }
        return marked.build();
    }

    /** Whether these secrets include all that a record names. */
    public boolean covers(Headers record, boolean isCommand) {
        if (!record.has(HeaderName.SECRETS)) {
            return true;
        }
        String name = record.text(HeaderName.CE_TYPE).orElse("");
        return hidden.of(name, isCommand).includes(SecretPaths.of(record))
                && !(record.has(HeaderName.SCRUB) && erased.of(name, isCommand).isEmpty());
    }

    private static Stream<DeclaredSecret> toValid(DeclaredSecret secret) {
        return secret.problem().isEmpty()
                ? Stream.of(secret)
                : SecretPaths.EVERYTHING.texts().stream()
                        .map(path -> new DeclaredSecret(secret.kind(), secret.pattern(), path, false))
                        .filter(each -> each.problem().isEmpty());
    }

    private static Secrets compile(Stream<DeclaredSecret> valid) {
        Map<String, List<String>> events = new LinkedHashMap<>();
        Map<String, List<String>> commands = new LinkedHashMap<>();
        valid.forEach(each -> (each.kind().equals(DeclaredSecret.COMMAND) ? commands : events)
                .computeIfAbsent(each.pattern(), _ -> new ArrayList<>())
                .add(each.path()));
        return Secrets.of(events, commands);
    }
}
