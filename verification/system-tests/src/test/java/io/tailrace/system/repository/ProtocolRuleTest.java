package io.tailrace.system.repository;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.FailureStage;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.postgres.format.PositionJson;
import io.tailrace.system.fixture.RepositoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Keeps each format and word that the parts share in one place. It reads the sources, because the compiler copies a
 * constant into every class that uses it.
 */
class ProtocolRuleTest {

    /** The command line and the console are left out: they have verbs and buttons named like the protocol's words. */
    private static final List<String> DIRECTORIES =
            List.of("core", "cdc-engine", "outbox-router", "command-executor", "operations", "integrations/testing");

    /** By class, the literals that only look like a word of the protocol. */
    private static final Map<String, Set<String>> OTHER_MEANINGS = Map.ofEntries(
            Map.entry("JsonRedactor", Set.of("null")), // JSON's null
            Map.entry("SecretPaths", Set.of("null")),
            Map.entry("ConnectJson", Set.of("null")),
            Map.entry("Term", Set.of("null")), // A type of JSON Schema
            Map.entry("Lint", Set.of("null")),
            Map.entry("Linker", Set.of("null")), // A type of Avro
            Map.entry("Scalar", Set.of("null")),
            Map.entry("RecordKind", Set.of("control")), // A kind, not the stage
            Map.entry("DeadLetterAdmin", Set.of("skip", "discard")), // Verbs in an error message
            Map.entry("DeadLetterConcerns", Set.of("discard")), // A verb of the command line
            Map.entry("ClusterCopy", Set.of("offsets/")), // A note within the keys of a move
            Map.entry("RouterTopology", Set.of("lane")), // A store
            Map.entry("ScheduleText", Set.of("paused")), // A word of a message
            Map.entry("SubscriptionConfig", Set.of("missing")), // A component
            Map.entry("StuckRow", Set.of("run-now", "paused")), // Verbs of the command line
            Map.entry("Upkeep", Set.of("upkeep"))); // A part

    private static final List<Source> SOURCES = new ArrayList<>();

    private record Source(String name, String text) {

        boolean has(String regex) {
            return Pattern.compile(regex).matcher(text).find();
        }
    }

    @BeforeAll
    static void readMainSources() throws IOException {
        for (String directory : DIRECTORIES) {
            for (Path file : RepositoryFiles.find(directory, ".*\\.java")) {
                if (file.toString().contains(Path.of("src", "main").toString())) {
                    SOURCES.add(new Source(file.getFileName().toString().replace(".java", ""), Files.readString(file)));
                }
            }
        }
    }

    @Test
    void onlyHeadersColumnParsesTheColumn() {
        assertThat(SOURCES.stream()
                        .filter(source -> source.has("new HeaderRules\\(")
                                || (source.has("import com\\.fasterxml")
                                        && source.has("headersJson|\"headers\"|headers}? column|readHeaders")))
                        .map(Source::name))
                .as("classes that parse a row's headers; use HeadersColumn")
                .containsExactly("HeadersColumn");
    }

    /** Keys without a capital, such as "slot", have other meanings too. */
    @Test
    void onlyPositionJsonKnowsThePositionsKeys() {
        String keys = Stream.of(PositionJson.Field.values())
                .map(PositionJson.Field::key)
                .filter(key -> !key.matches("[a-z]+"))
                .collect(Collectors.joining("|", "\"(", ")\\\\?\""));
        assertThat(SOURCES.stream().filter(source -> source.has(keys)).map(Source::name))
                .as("classes that read or write the position's JSON; use PositionJson")
                .containsExactly("PositionJson");
    }

    @Test
    void eachWordIsSpelledOnlyInItsEnum() {
        List<String> copies = new ArrayList<>();
        copies.addAll(copies(ControlAction.class, ControlAction::text));
        copies.addAll(copies(PayloadForm.class, PayloadForm::text));
        copies.addAll(copies(FailureStage.class, FailureStage::text));
        copies.addAll(copies(PauseKind.class, PauseKind::text));
        copies.addAll(copies(OperationsKey.class, OperationsKey::prefix));
        assertThat(copies).as("literals that repeat a word of the protocol").isEmpty();
    }

    /** The texts of kinds and reasons are everyday words, so this looks at how their headers are used. */
    @Test
    void noHeaderWithAnEnumIsSetOrComparedByALiteral() {
        String header = "\\b(KIND|CONTROL|PAYLOAD|STAGE|REASON)(\\.key\\(\\))?";
        String literal = "(,\\s*(Bytes\\.utf8\\()?|\\)\\s*\\.(equals|filter|orElse)\\((Optional\\.of\\()?)\"[a-z]";
        assertThat(SOURCES.stream()
                        .filter(source -> source.has(header + literal))
                        .map(Source::name))
                .as("use RecordKind, ControlAction, PayloadForm, FailureStage or Reason")
                .isEmpty();
    }

    /** Finds Java literals, and SQL literals within them. */
    private static <E extends Enum<E>> List<String> copies(Class<E> type, Function<E, String> text) {
        List<String> found = new ArrayList<>();
        for (E constant : type.getEnumConstants()) {
            String word = text.apply(constant);
            for (Source source : SOURCES) {
                if ((source.text().contains('"' + word + '"') || source.text().contains("'" + word + "'"))
                        && !source.name().equals(type.getSimpleName())
                        && !OTHER_MEANINGS.getOrDefault(source.name(), Set.of()).contains(word)) {
                    found.add("%s has '%s': use %s.%s"
                            .formatted(source.name(), word, type.getSimpleName(), constant.name()));
                }
            }
        }
        return found;
    }
}
