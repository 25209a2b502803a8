package io.tailrace.operations.contracts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.tailrace.contract.format.ContractFiles;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.operations.contracts.ContractReport.Failure;
import io.tailrace.operations.contracts.ContractReport.Tried;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ContractTrialTest {
    private static final String FITS = "{\"prices\": [1]}";
    private static final String BREAKS = "{\"prices\": [\"x\", 2, \"y\"]}";

    private int nextId;

    @Test
    void groupsViolationsByPathWithoutIndexes() throws Exception {
        ContractTrial trial = new ContractTrial(ContractSelection.whole(version(1)), (_, _) -> false);
        for (int i = 0; i < 5; i++) {
            add(trial, event("sales.paid"), BREAKS);
        }
        add(trial, event("sales.paid.v1"), FITS);
        add(trial, event("sales.paid").with(HeaderName.CE_EVENTVERSION, "2"), FITS);
        trial.add(event("sales.paid"), null, Instant.EPOCH);
        add(trial, event("sales.other"), BREAKS);
        ContractReport report = trial.report(true);

        assertThat(report.failures())
                .extracting(Failure::version, Failure::path, Failure::rows)
                .containsExactly(tuple(1, "$.prices[*]", 5L), tuple(1, "$", 1L), tuple(2, "$", 1L));
        assertThat(report.failures().get(0).rowIds()).containsExactly(id(0), id(1), id(2));
        assertThat(List.of(report.checked(), report.violating())).containsExactly(8L, 7L);
        assertThat(report.passes()).isFalse();
    }

    @Test
    void triesANewVersionOnTheHighestLowerOneUntilItHasRows() throws Exception {
        ContractTrial trial = new ContractTrial(new ContractSelection(version(3), Set.of()), (_, _) -> false);
        add(trial, event("sales.paid"), BREAKS);
        add(trial, event("sales.paid.v2"), FITS);
        add(trial, event("sales.paid"), BREAKS);
        add(trial, event("sales.paid.v4"), BREAKS);

        assertThat(trial.report(true).contracts())
                .extracting(Tried::rowVersion, Tried::rows)
                .containsExactly(tuple(2, 1L));
        assertThat(trial.report(true).failures()).isEmpty();
        assertThat(trial.report(true).passes()).isTrue();
        assertThat(trial.report(false).passes()).isFalse();

        add(trial, event("sales.paid.v3"), BREAKS);
        assertThat(trial.report(true).contracts())
                .extracting(Tried::rowVersion, Tried::rows, Tried::violating)
                .containsExactly(tuple(3, 1L, 1L));
    }

    @Test
    void leavesOutWhatTheRouterDoesNotCheck() throws Exception {
        ContractTrial trial = new ContractTrial(ContractSelection.whole(version(1)), (_, _) -> true);
        Received mark = new Received(
                UUID.fromString(id(nextId)), "shop", "topic", 0, 0, "shop", "", Optional.empty(), Optional.empty());
        add(
                trial,
                event("sales.paid").toBuilder()
                        .add(Received.HEADER, Bytes.utf8(mark.text()))
                        .build(),
                BREAKS);
        add(trial, event("tailrace.debezium"), BREAKS);
        add(trial, event("sales.paid").with(HeaderName.REASON, "malformed"), BREAKS);
        add(trial, event("sales.paid").with(HeaderName.KIND, "control"), BREAKS);
        add(trial, event("sales.paid.v1").with(HeaderName.CE_EVENTVERSION, "2"), BREAKS);
        trial.add(event("sales.paid").with(PayloadForm.OMITTED), null, Instant.EPOCH);
        trial.add(event("sales.deleted").with(PayloadForm.NULL), null, Instant.EPOCH);
        ContractReport report = trial.report(true);

        assertThat(List.of(report.checked(), report.omitted())).containsExactly(0L, 1L);
        assertThat(report.passes()).isFalse();
    }

    @Test
    void countsEveryEventThatAnEncodedTopicWouldRefuseButListsABoundedNumber() throws Exception {
        ContractTrial trial = new ContractTrial(ContractSelection.whole(version(1)), (_, _) -> true);
        for (int i = 0; i <= ContractTrial.MAX_FAILURES; i++) {
            add(trial, event("sales.name" + i), FITS);
        }
        ContractReport report = trial.report(true);

        assertThat(report.failures()).hasSize(ContractTrial.MAX_FAILURES);
        assertThat(report.hasMoreFailures()).isTrue();
        assertThat(report.violating()).isEqualTo(ContractTrial.MAX_FAILURES + 1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            schema.json | {"additionalProperties": false}
            avsc        | {"type": "record", "name": "Paid", "fields": []}
            proto       | syntax = "proto3"; message Paid {}
            """)
    void namesAnUnknownFieldOnlyIfTheEventHasNoSecretsAnywhere(String ending, String schema) throws Exception {
        String file = "sales.paid.v1." + ending;
        Contracts alone = ContractFiles.compile(Map.of(file, Bytes.utf8(schema)));
        Bytes secret = Bytes.utf8("{\"properties\": {\"pins\": {\"x-secret\": true}}}");
        Contracts both = ContractFiles.compile(Map.of(file, Bytes.utf8(schema), "sales.paid.v2.schema.json", secret));

        assertThat(violations(alone, "stock.*")).containsExactly("$.hunter2: no such field");
        assertThat(violations(alone, "sales.*")).containsExactly("$.*: only the fields of the contract");
        assertThat(violations(both, "stock.*")).containsExactly("$.*: only the fields of the contract");
    }

    private List<String> violations(Contracts contracts, String namesWithSecrets) {
        Secrets secrets = Secrets.of(Map.of(namesWithSecrets, List.of("pins")), Map.of());
        ContractSelection selection = ContractSelection.whole(contracts).withSecrets(secrets);
        ContractTrial trial = new ContractTrial(selection, (_, _) -> false);
        add(trial, event("sales.paid"), "{\"hunter2\": 1}");
        return trial.report(true).failures().stream()
                .map(failure -> failure.path() + ": " + failure.expected())
                .toList();
    }

    private static Contracts version(int version) throws InvalidContractException {
        return ContractFiles.compile(Map.of("sales.paid.v" + version + ".schema.json", Bytes.utf8("""
                {"type": "object", "properties": {"prices": {"type": "array", "items": {"type": "number"}}}}""")));
    }

    private Headers event(String name) {
        return Headers.builder()
                .put(HeaderName.KIND, "event")
                .put(HeaderName.CE_ID, id(nextId++))
                .put(HeaderName.CE_TYPE, name)
                .put(HeaderName.CONTENT_TYPE, "application/json")
                .build();
    }

    private static String id(int number) {
        return new UUID(0, number).toString();
    }

    private static void add(ContractTrial trial, Headers headers, String json) {
        trial.add(headers, Bytes.utf8(json), Instant.EPOCH);
    }
}
