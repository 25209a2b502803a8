package io.tailrace.contract.format;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** All contracts of an installation, and the one verdict that router, executor, tests and command line share. Immutable. */
public final class Contracts {

    public static final Contracts NONE = new Contracts(List.of());

    private final List<Contract> all;
    private final Map<String, List<Contract>> byName;
    private final Secrets secrets;

    public Contracts(List<Contract> contracts) {
        this(contracts, Secrets.NONE);
    }

    private Contracts(List<Contract> contracts, Secrets secrets) {
        this.secrets = secrets;
        all = contracts.stream()
                .sorted(Comparator.comparing(Contract::name).thenComparingInt(Contract::version))
                .toList();
        byName = all.stream().collect(Collectors.groupingBy(Contract::name));
    }

    /** Returns a copy whose violations also respect the secrets of the configuration. Use it where they are shown. */
    public Contracts withSecrets(Secrets configured) {
        return new Contracts(all, configured);
    }

    /** Applies the setting {@code contracts.rounding} to contracts that were loaded without it. */
    public Contracts withRounding(boolean rounds) {
        return rounds && !all.isEmpty()
                ? new Contracts(all.stream().map(Contract::rounding).toList(), secrets)
                : this;
    }

    /** Returns each {@link Contract#doubt} after the name of its file. */
    public List<String> doubts() {
        return all.stream()
                .flatMap(each -> each.doubt().map(doubt -> each.file() + ": " + doubt).stream())
                .toList();
    }

    /**
     * Returns the parts of a payload in which a secret may stand under an unknown name. They are the contents of each
     * object or array that does not have the contract's shape. An event without secrets has none.
     */
    public SecretPaths misplacedSecrets(RowName name, int version, @Nullable String contentType, Bytes payload) {
        if (!hasSecrets(name.unversioned())) {
            return SecretPaths.NONE;
        }
        List<Violation> violations = check(name, version, contentType, payload)
                .map(Checked::violations)
                .orElse(List.of());
        return SecretPaths.inside(
                violations.size() == Checked.MAX_VIOLATIONS
                        ? List.of(Violation.ROOT)
                        : violations.stream().map(Violation::misshapenPath).toList());
    }

    /** Returns the contracts by name, then by version. */
    public List<Contract> all() {
        return all;
    }

    /** Whether any version of the name has a contract. */
    public boolean covers(RowName name) {
        return !all.isEmpty() && byName.containsKey(name.unversioned());
    }

    public Optional<Contract> find(RowName name, int version) {
        return versionsOf(name).stream()
                .filter(contract -> contract.version() == version)
                .findFirst();
    }

    /**
     * Checks an event; empty if no version of its name has a contract.
     *
     * @param payload null for SQL NULL
     */
    public Optional<Checked> check(RowName name, int version, @Nullable String contentType, @Nullable Bytes payload) {
        if (!covers(name)) {
            return Optional.empty();
        }
        Optional<Contract> contract = find(name, version);
        if (contract.isEmpty()) {
            String versions = versionsOf(name).stream()
                    .map(each -> String.valueOf(each.version()))
                    .collect(Collectors.joining(", "));
            return Optional.of(Checked.violates(Violation.ROOT, "a version that has a contract (" + versions + ")"));
        }
        return Optional.of(check(contract.get(), contentType, payload));
    }

    /** Checks a payload against one of the contracts. An unknown field is named only if the event has no secrets. */
    public Checked check(Contract contract, @Nullable String contentType, @Nullable Bytes payload) {
        if (payload == null || !SecretPaths.isJson(contentType)) {
            return Checked.violates(Violation.ROOT, "a JSON payload");
        }
        Checked checked = contract.check(payload);
        return checked.isViolated() && hasSecrets(contract.name()) ? checked.withoutUnknownNames() : checked;
    }

    private boolean hasSecrets(String name) {
        return secrets.ofEvent(name).arePartOfThePayload()
                || byName.getOrDefault(name, List.of()).stream()
                        .anyMatch(each -> !each.secretPaths().isEmpty());
    }

    private List<Contract> versionsOf(RowName name) {
        return all.isEmpty() ? all : byName.getOrDefault(name.unversioned(), List.of());
    }
}
