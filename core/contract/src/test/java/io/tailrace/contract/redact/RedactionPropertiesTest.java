package io.tailrace.contract.redact;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Compares JSON redaction with a tree-based reference model on random documents. The model serializes each document
 * twice: unchanged, and with {@code null} for each secret value.
 */
class RedactionPropertiesTest {

    private static final List<String> NAMES = List.of("a", "b", "c", "a.b", "é", "\"", "\\", "", "card", "😀");

    private static final List<String> NUMBERS =
            List.of("0", "-1", "12345678901234567890123", "1e400", "-0.10", "1E+2", "4.1111111111111111");

    private static final List<String> TEXTS =
            List.of("", "x", "\\u0041", "\\ud800", "😀", "\\\"", "\\\\", "a\\/b", "null", "{\\\"a\\\":1}");

    /** A JSON value with its exact formatting. */
    private static final class Node {
        char kind;
        String text = "";
        final List<String> names = new ArrayList<>();
        final List<String> encodedNames = new ArrayList<>();
        final List<Node> children = new ArrayList<>();
        String space = "";
        boolean isSecret;
    }

    @Property(tries = 4_000)
    void redactsSecretsAndPreservesOtherBytes(@ForAll long seed) {
        Random random = new Random(seed);
        Node document = randomNode(random, 4);
        List<SecretPath> paths = new ArrayList<>();
        for (int i = 1 + random.nextInt(3); i > 0; i--) {
            paths.add(randomPath(random));
        }
        for (SecretPath path : paths) {
            markSecrets(document, path, 0);
        }
        String original = serialize(document, false);

        Bytes redacted = SecretPaths.of(paths.stream().map(SecretPath::text).toList())
                .redact(Bytes.utf8(original), "application/json")
                .orElseThrow(() -> new AssertionError("invalid JSON: " + original));

        assertThat(redacted.utf8()).as("%s of %s", paths, original).isEqualTo(serialize(document, true));
    }

    /** Invalid JSON is never returned and causes no exception. */
    @Property(tries = 4_000)
    void corruptDocumentIsRedactedOrWithheld(@ForAll long seed) {
        Random random = new Random(seed);
        byte[] bytes =
                Bytes.utf8(serialize(randomNode(random, 3), false)).array().clone();
        if (bytes.length == 0) {
            return;
        }
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
        Bytes damaged = Bytes.of(bytes);
        SecretPaths paths = SecretPaths.of(List.of("a", "*.b", "[*].c"));

        paths.redact(damaged, "application/json")
                // The output is valid JSON, and redacting it again changes nothing.
                .ifPresent(redacted ->
                        assertThat(paths.redact(redacted, "application/json")).contains(redacted));
    }

    /** Reference implementation: marks the nodes that are secret or may contain a secret. */
    private static void markSecrets(Node node, SecretPath path, int matchedSteps) {
        if (node.kind == 'n') {
            return;
        }
        boolean canDescend = matchedSteps < path.steps().size()
                && node.kind == (path.steps().get(matchedSteps) instanceof SecretPath.Field ? '{' : '[');
        if (!canDescend) {
            node.isSecret = true;
            return;
        }
        for (int i = 0; i < node.children.size(); i++) {
            boolean matches = path.steps().get(matchedSteps) instanceof SecretPath.Field field
                    ? field.name() == null || field.name().equals(node.names.get(i))
                    : path.steps().get(matchedSteps) instanceof SecretPath.Element element
                            && (element.index() < 0 || element.index() == i);
            if (matches) {
                markSecrets(node.children.get(i), path, matchedSteps + 1);
            }
        }
    }

    private static SecretPath randomPath(Random random) {
        StringBuilder text = new StringBuilder("$");
        for (int i = random.nextInt(4); i > 0; i--) {
            String name = pick(random, NAMES);
            switch (random.nextInt(4)) {
                case 0 -> text.append("[*]");
                case 1 -> text.append("[").append(random.nextInt(3)).append("]");
                case 2 -> text.append(".*");
                default -> text.append(name.contains("\"") ? ".a" : ".\"" + name + "\"");
            }
        }
        return SecretPath.parse(text.toString());
    }

    private static Node randomNode(Random random, int depth) {
        Node node = new Node();
        node.space = pick(random, List.of("", "", " ", "\n\t", "\r\n  "));
        node.kind =
                depth == 0 ? pick(random, List.of('s', 'd', 't', 'n')) : pick(random, List.of('{', '{', '[', 's', 'n'));
        switch (node.kind) {
            case 's' -> node.text = "\"" + pick(random, TEXTS) + "\"";
            case 'd' -> node.text = pick(random, NUMBERS);
            case 't' -> node.text = random.nextBoolean() ? "true" : "false";
            case 'n' -> node.text = "null";
            default -> {
                for (int i = random.nextInt(4); i > 0; i--) {
                    String name = pick(random, NAMES);
                    node.names.add(name);
                    node.encodedNames.add("\"" + escaped(random, name) + "\"");
                    node.children.add(randomNode(random, depth - 1));
                }
            }
        }
        return node;
    }

    /** Encodes each character randomly as a literal or an escape. */
    private static String escaped(Random random, String name) {
        return name.chars()
                .mapToObj(c -> c != '"' && c != '\\' && random.nextInt(3) > 0
                        ? String.valueOf((char) c)
                        : random.nextBoolean() && (c == '"' || c == '\\')
                                ? "\\" + (char) c
                                : (random.nextBoolean() ? "\\u%04x" : "\\u%04X").formatted(c))
                .collect(Collectors.joining())
                // A surrogate pair with only one half escaped cannot be encoded as UTF-8.
                .transform(text -> name.codePoints().anyMatch(c -> c > 0xFFFF) ? name : text);
    }

    private static String serialize(Node node, boolean redact) {
        if (redact && node.isSecret) {
            return "null";
        }
        if (node.kind != '{' && node.kind != '[') {
            return node.text;
        }
        List<String> parts = new ArrayList<>();
        for (int i = 0; i < node.children.size(); i++) {
            String name = node.kind == '{' ? node.encodedNames.get(i) + node.space + ":" + node.space : "";
            parts.add(node.space + name + serialize(node.children.get(i), redact) + node.space);
        }
        char end = node.kind == '{' ? '}' : ']';
        return node.kind + (parts.isEmpty() ? node.space : String.join(",", parts)) + end;
    }

    private static <T> T pick(Random random, List<T> from) {
        return from.get(random.nextInt(from.size()));
    }
}
