package io.tailrace.runtime.config;

import io.tailrace.contract.config.Problem;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * A YAML document as a tree of maps, lists and strings, with aliases and merge keys resolved. Scalars are not
 * converted: each key has its own type, so {@code 0123} and {@code no} are valid passwords. A schedule's payload
 * that is written as YAML becomes its JSON text.
 *
 * @param root the top-level mapping, without the {@code x-…} keys that only hold anchors; empty for an empty document
 * @param lines the 1-based line number of each key path
 */
public record YamlTree(Map<String, ?> root, Map<String, Integer> lines) {

    /** Aliases of aliases can expand a small file beyond any heap. */
    private static final int MAX_NODES = 200_000;

    private static final Set<Tag> SUPPORTED_TAGS =
            Set.of(Tag.MAP, Tag.SEQ, Tag.STR, Tag.INT, Tag.FLOAT, Tag.BOOL, Tag.NULL, Tag.TIMESTAMP, Tag.MERGE);

    private static final Pattern PAYLOAD = Pattern.compile("schedules\\.[^.]+\\.payload");
    private static final Pattern JSON_LITERAL =
            Pattern.compile("(?i)true|false|-?(0|[1-9][0-9]*)(\\.[0-9]+)?(e[+-]?[0-9]+)?");

    /** @throws InvalidConfigException with the first syntax error, or else with all problems of the document's structure */
    public static YamlTree parse(String name, String text) {
        List<Node> documents = parseDocuments(name, text);
        if (documents.isEmpty()) {
            return new YamlTree(Map.of(), Map.of());
        }
        if (!(documents.get(0) instanceof MappingNode top)) {
            throw new InvalidConfigException(name + ": must contain one setting per line, such as 'namespace: shop'");
        }
        TreeBuilder builder = new TreeBuilder(name, text);
        Map<String, @Nullable Object> root = builder.mapping("", top);
        root.keySet().removeIf(key -> key.startsWith("x-"));
        if (documents.size() > 1) {
            builder.report(
                    "",
                    documents.get(1),
                    "begins a second YAML document; delete the --- before it, or move it to a file of its own");
        }
        if (!builder.problems.isEmpty()) {
            throw new InvalidConfigException(name, builder.problems);
        }
        return new YamlTree(root, builder.lines);
    }

    /** Parses the text and returns its non-empty documents. */
    private static List<Node> parseDocuments(String name, String text) {
        LoaderOptions options = new LoaderOptions();
        options.setMaxAliasesForCollections(MAX_NODES);
        // Safe, because no object is constructed from a tag. Unknown tags are reported later, with their key.
        options.setTagInspector(_ -> true);
        List<Node> documents = new ArrayList<>();
        try {
            new Yaml(options).composeAll(new StringReader(text)).forEach(documents::add);
        } catch (MarkedYAMLException e) {
            throw new InvalidConfigException(name, List.of(YamlAdvice.of(e, text)));
        } catch (YAMLException other) {
            throw new InvalidConfigException(name, List.of(YamlAdvice.diagnoseText(text)));
        }
        documents.removeIf(document -> document.getTag().equals(Tag.NULL));
        return documents;
    }

    private static int line(Node node) {
        return node.getStartMark().getLine() + 1;
    }

    private static final class TreeBuilder {

        private final String name;
        private final String document;
        private final Map<String, Integer> lines = new HashMap<>();
        private final List<Problem> problems = new ArrayList<>();
        private int visited;

        TreeBuilder(String name, String document) {
            this.name = name;
            this.document = document;
        }

        Map<String, @Nullable Object> mapping(String path, MappingNode node) {
            Map<String, @Nullable Object> mapping = new LinkedHashMap<>();
            for (int i = 1; i < node.getValue().size(); i++) {
                NodeTuple before = node.getValue().get(i - 1);
                if (node.getFlowStyle() == FlowStyle.FLOW
                        && before.getKeyNode() instanceof ScalarNode key
                        && isRestOfValue(before.getValueNode(), node.getValue().get(i))) {
                    report(
                            childPath(path, key.getValue()),
                            key,
                            "has a comma, which ends its value within { }; " + YamlAdvice.QUOTE);
                    // The further keys may be pieces of a password, so no message may name them.
                    return mapping;
                }
            }
            entries(path, node).forEach((key, entry) -> {
                lines.put(childPath(path, key), line(entry.getKeyNode()));
                mapping.put(key, value(childPath(path, key), entry.getValueNode()));
            });
            return mapping;
        }

        /** YAML reads the {@code b} of <code>{password: a,b}</code> as a key without a colon, and so without a value. */
        private boolean isRestOfValue(Node value, NodeTuple next) {
            return value instanceof ScalarNode scalar
                    && scalar.isPlain()
                    && next.getValueNode() instanceof ScalarNode empty
                    && empty.isPlain()
                    && empty.getStartMark().getIndex() == empty.getEndMark().getIndex()
                    && document.codePointBefore(document.offsetByCodePoints(
                                    0, empty.getEndMark().getIndex()))
                            != ':';
        }

        /** A mapping's own keys take precedence over merged ones, and earlier merges over later ones. */
        private Map<String, NodeTuple> entries(String path, MappingNode node) {
            Map<String, NodeTuple> entries = new LinkedHashMap<>();
            List<Node> merged = new ArrayList<>();
            for (NodeTuple entry : node.getValue()) {
                if (!(entry.getKeyNode() instanceof ScalarNode key)) {
                    report(
                            path,
                            entry.getKeyNode(),
                            "has a list or {{…}} as the name of a setting; fill in the template, or "
                                    + YamlAdvice.QUOTE);
                } else if (key.getTag().equals(Tag.MERGE)) {
                    merged.addAll(
                            entry.getValueNode() instanceof SequenceNode sequence
                                    ? sequence.getValue()
                                    : List.of(entry.getValueNode()));
                } else if (validate(path, key)) {
                    NodeTuple first = entries.putIfAbsent(key.getValue(), entry);
                    if (first != null) {
                        report(
                                childPath(path, key.getValue()),
                                key,
                                "is defined twice (line %d); keep one of them".formatted(line(first.getKeyNode())));
                    }
                }
            }
            for (Node source : merged) {
                if (!(source instanceof MappingNode section)) {
                    report(path, source, "<< merges sections only; write <<: *name or <<: [*one, *other]");
                } else if (validate(path, section)) {
                    entries(path, section).forEach(entries::putIfAbsent);
                }
            }
            return entries;
        }

        private @Nullable Object value(String path, Node node) {
            if (!validate(path, node) || node.getTag().equals(Tag.NULL)) {
                return null;
            }
            if (!(node instanceof ScalarNode) && PAYLOAD.matcher(path).matches()) {
                return json(path, node);
            }
            if (node instanceof SequenceNode elements) {
                List<@Nullable Object> sequence = new ArrayList<>();
                for (Node element : elements.getValue()) {
                    String elementPath = path + "[" + sequence.size() + "]";
                    lines.put(elementPath, line(element));
                    sequence.add(value(elementPath, element));
                }
                return sequence;
            }
            return node instanceof MappingNode section ? mapping(path, section) : ((ScalarNode) node).getValue();
        }

        /** Converts a payload here, because only the nodes tell the number 7 from the text "7". */
        private String json(String path, Node node) {
            if (!validate(path, node) || node.getTag().equals(Tag.NULL)) {
                return "null";
            }
            if (node instanceof SequenceNode elements) {
                return elements.getValue().stream()
                        .map(element -> json(path, element))
                        .collect(Collectors.joining(", ", "[", "]"));
            }
            if (node instanceof MappingNode section) {
                if (section.getValue().stream()
                        .anyMatch(entry -> lacksSpace(entry.getKeyNode(), entry.getValueNode()))) {
                    report(path, node, "must be written name: value, with a space after the colon");
                }
                return entries(path, section).entrySet().stream()
                        .map(entry -> quote(entry.getKey()) + ": "
                                + json(path, entry.getValue().getValueNode()))
                        .collect(Collectors.joining(", ", "{", "}"));
            }
            String text = ((ScalarNode) node).getValue();
            return !node.getTag().equals(Tag.STR) && JSON_LITERAL.matcher(text).matches()
                    ? text.toLowerCase(Locale.ROOT)
                    : quote(text);
        }

        /** YAML reads {@code days:7} as a key without a value. */
        private static boolean lacksSpace(Node key, Node value) {
            return key instanceof ScalarNode name
                    && name.isPlain()
                    && name.getValue().contains(":")
                    && value instanceof ScalarNode text
                    && text.isPlain()
                    && text.getValue().isEmpty();
        }

        private static String quote(String text) {
            StringBuilder quoted = new StringBuilder("\"");
            for (int i = 0; i < text.length(); i++) {
                char c = text.charAt(i);
                quoted.append(c < ' ' ? "\\u%04x".formatted((int) c) : c == '"' || c == '\\' ? "\\" + c : c);
            }
            return quoted.append('"').toString();
        }

        private boolean validate(String path, Node node) {
            if (++visited > MAX_NODES) {
                throw new InvalidConfigException(
                        "%s: expands to more than %d names and values; use fewer aliases".formatted(name, MAX_NODES));
            }
            int before = problems.size();
            if (node.isTwoStepsConstruction()) {
                report(path, node, "contains an alias of itself; delete that alias");
            } else if (!SUPPORTED_TAGS.contains(node.getTag())) {
                report(
                        path,
                        node,
                        "! begins a tag that is not supported; write ${NAME} or ${file:/path} for a value from elsewhere, or "
                                + YamlAdvice.QUOTE);
            } else if (node instanceof ScalarNode scalar && scalar.isPlain()) {
                YamlAdvice.checkPastedCharacters(scalar.getValue()).ifPresent(advice -> report(path, node, advice));
                if (scalar.getAnchor() != null && scalar.getValue().isEmpty()) {
                    report(path, node, "& begins an anchor, and no value follows; " + YamlAdvice.QUOTE);
                }
            }
            return problems.size() == before;
        }

        void report(String path, Node node, String message) {
            problems.add(new Problem(path, OptionalInt.of(line(node)), message));
        }

        private static String childPath(String path, String key) {
            return path.isEmpty() ? key : path + "." + key;
        }
    }
}
