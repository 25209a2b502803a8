package io.tailrace.system.repository;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.contract.redact.DeclaredSecret;
import io.tailrace.engine.mapping.ChangeMapper;
import io.tailrace.engine.mapping.SecretLabeler;
import io.tailrace.engine.mapping.TakerLabeler;
import io.tailrace.executor.claim.Claim;
import io.tailrace.system.fixture.RepositoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the words that the schema's SQL writes with those that Java matches. */
class SqlWordsTest {

    private static final Pattern LITERAL = Pattern.compile("'([^']*)'");

    /** The other actions are written only by Java. */
    private static final Set<ControlAction> WRITTEN_BY_FUNCTIONS =
            EnumSet.complementOf(EnumSet.of(ControlAction.WAKE, ControlAction.DISCARD, ControlAction.FORGET));

    @Test
    void functionsWriteOnlyKnownActions() throws IOException {
        assertThat(literals("(?:(?:emit_control|move_command)\\(|'act',)([^,]*),"))
                .containsExactlyInAnyOrderElementsOf(
                        WRITTEN_BY_FUNCTIONS.stream().map(ControlAction::text).toList());
    }

    @Test
    void functionsWriteMessagesWithTheEnginesPrefixes() throws IOException {
        assertThat(literals("write_message\\(([^,]*),"))
                .containsExactlyInAnyOrder(
                        ChangeMapper.CONTROL_PREFIX,
                        ChangeMapper.OUTBOX_PREFIX,
                        SecretLabeler.PREFIX,
                        TakerLabeler.PREFIX);
    }

    @Test
    void claimsReturnTheExecutorsVerdicts() throws IOException {
        assertThat(literals("verdict := ([^;]*);"))
                .filteredOn(word -> word.matches("[A-Z_]+"))
                .containsExactlyInAnyOrderElementsOf(
                        Stream.of(Claim.Verdict.values()).map(Enum::name).toList());
    }

    @Test
    void pausesAndSecretsHaveTheKnownKinds() throws IOException {
        assertThat(literals("\\bkind (?:=|<>|IN) ('[^']*'|\\([^)]*\\))"))
                .containsExactlyInAnyOrderElementsOf(Stream.concat(
                                Stream.of(PauseKind.values()).map(PauseKind::text),
                                Stream.of(DeclaredSecret.EVENT, DeclaredSecret.COMMAND))
                        .toList());
    }

    /** Returns the string literals in the first group of each match. */
    private static Set<String> literals(String regex) throws IOException {
        Set<String> words = new TreeSet<>();
        for (Path file : RepositoryFiles.find("core/outbox-client/src/main/resources", "[RV].*\\.sql")) {
            Pattern.compile(regex)
                    .matcher(Files.readString(file).replaceAll("--.*", ""))
                    .results()
                    .flatMap(match -> LITERAL.matcher(match.group(1)).results())
                    .forEach(literal -> words.add(literal.group(1)));
        }
        return words;
    }
}
