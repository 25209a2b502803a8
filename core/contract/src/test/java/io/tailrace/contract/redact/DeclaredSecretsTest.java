package io.tailrace.contract.redact;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DeclaredSecretsTest {

    private static final Headers SOLD =
            Headers.builder().put(HeaderName.CE_TYPE, "sales.sold.v2").build();

    @Test
    void recordNamesThePathsOfAllMatchingPatterns() {
        DeclaredSecrets secrets = new DeclaredSecrets(List.of(
                new DeclaredSecret("event", "sales.*", "\"a.b\"[*].card", false),
                new DeclaredSecret("event", "*", "headers.api-key", false),
                new DeclaredSecret("event", "stock.*", "other", true),
                new DeclaredSecret("command", "*", "other", true)));

        Headers marked = secrets.mark(SOLD, false);

        assertThat(SecretPaths.of(marked.forDestination()).texts())
                .containsExactly("\"a.b\"[*].card", "headers.api-key");
        assertThat(marked.has(HeaderName.SCRUB)).isFalse();
        assertThat(secrets.covers(marked, false)).isTrue();
        assertThat(DeclaredSecrets.NONE.covers(marked, false)).isFalse();
    }

    @Test
    void pathsThatAHeaderCannotCarryHideTheWholeRow() {
        List<String> many = IntStream.range(0, 500).mapToObj(n -> "field" + n).toList();
        for (List<String> paths : List.of(many, List.of("a,b"), List.of("a..b"))) {
            DeclaredSecrets secrets = new DeclaredSecrets(paths.stream()
                    .map(path -> new DeclaredSecret("event", "*", path, false))
                    .toList());

            assertThat(secrets.mark(SOLD, false).text(HeaderName.SECRETS)).contains("$,headers.*");
        }
    }

    @Test
    void erasesNeitherByAnInvalidPathNorAgainstTheSettings() {
        DeclaredSecret card = new DeclaredSecret("event", "*", "card", true);

        assertThat(RedactConfig.NONE.with(List.of(card)).erased().isEmpty()).isFalse();
        assertThat(RedactConfig.NONE
                        .with(List.of(new DeclaredSecret("event", "*", "a..b", true)))
                        .erased()
                        .isEmpty())
                .isTrue();
        assertThat(new RedactConfig(Map.of(), Map.of(), RedactConfig.Scrub.NEVER)
                        .with(List.of(card))
                        .erased()
                        .isEmpty())
                .isTrue();
    }
}
