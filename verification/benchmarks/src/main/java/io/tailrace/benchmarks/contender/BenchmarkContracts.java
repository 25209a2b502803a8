package io.tailrace.benchmarks.contender;

import io.tailrace.contract.config.ContractsConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Formats;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.format.SchemaStore;
import io.tailrace.localservers.harness.Wait;
import java.time.Clock;
import java.time.Duration;

/** The contracts of the {@link EventKind}s, whose files are on the class path. */
final class BenchmarkContracts {

    static final String DIRECTORY = "classpath:io/tailrace/benchmarks/contracts";

    /** A registry that has just started can take longer for its first answers than the client waits. */
    private static final Duration PUBLISH_TIMEOUT = Duration.ofMinutes(2);

    private BenchmarkContracts() {}

    /** Registers the encoded event's schema, as {@code tailrace contracts publish} does. */
    static void publish(TailraceConfig config) {
        ContractsConfig contracts = config.contracts();
        // A name without a contract would pass unchecked, and look fast.
        var _ = contractOf(contracts, EventKind.CHECKED);
        Contract contract = contractOf(contracts, EventKind.ENCODED);
        String subject = contracts.subject(EventKind.ENCODED.topic(), contract);
        Registry registry = Formats.require("the benchmark")
                .registry(contracts.registry().orElseThrow(), SchemaStore.NONE, Clock.systemUTC());
        if (!Wait.until(PUBLISH_TIMEOUT, 500, () -> tryPublish(registry, subject, contract))) {
            throw new IllegalStateException("the registry did not take " + contract.file());
        }
    }

    private static boolean tryPublish(Registry registry, String subject, Contract contract) {
        try {
            registry.publish(subject, contract);
            return true;
        } catch (RegistryUnavailableException e) {
            System.err.println(e.getMessage());
            return false;
        } catch (InvalidContractException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Contract contractOf(ContractsConfig contracts, EventKind kind) {
        return contracts.contracts().all().stream()
                .filter(contract -> contract.name().equals(kind.eventName()))
                .findAny()
                .orElseThrow(() -> new IllegalStateException(kind.eventName() + " has no contract in " + DIRECTORY));
    }
}
