package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Formats;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.record.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Runs a checkout of json-schema-org/JSON-Schema-Test-Suite through the check of contracts, with its optional cases.
 * Exits with 1 if a case gets a wrong answer, or if there are none. {@code verification/json-schema-suite} starts it.
 */
public final class SchemaSuite {

    private static final ObjectMapper JSON = JsonMapper.builder()
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            .build();

    private final Map<Outcome, Integer> counts = new EnumMap<>(Outcome.class);

    private SchemaSuite() {}

    private enum Outcome {
        PASSED,
        /** The schema does not load, with a message. */
        REFUSED,
        /** The suite expects that a format is not asserted. */
        DEVIATES,
        WRONG
    }

    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0], "validation", "tests");
        boolean hasCases = false;
        boolean hasWrong = false;
        for (Draft draft : Draft.values()) {
            SchemaSuite suite = new SchemaSuite();
            for (Path file : filesIn(directory)) {
                for (JsonNode group : JSON.readTree(file.toFile()).path("tests")) {
                    if (applies(group.path("compatibility").asText("0"), releaseOf(draft))) {
                        suite.run(directory.relativize(file).toString(), group, draft);
                    }
                }
            }
            System.out.printf(
                    "draft %d: %d passed, %d refused, %d deviations, %d wrong%n",
                    releaseOf(draft),
                    suite.count(Outcome.PASSED),
                    suite.count(Outcome.REFUSED),
                    suite.count(Outcome.DEVIATES),
                    suite.count(Outcome.WRONG));
            hasCases |= suite.count(Outcome.PASSED) > 0;
            hasWrong |= suite.count(Outcome.WRONG) > 0;
        }
        System.exit(hasCases && !hasWrong ? 0 : 1);
    }

    private void run(String file, JsonNode group, Draft draft) throws IOException {
        JsonNode schema = group.path("schema");
        stateDraft(schema, draft);
        String name = file + ", " + group.path("description").asText();
        Map<String, Bytes> files = externalSchemas(group, draft);
        files.put("a.b.v1.schema.json", Bytes.of(JSON.writeValueAsBytes(schema)));
        Contract contract;
        try {
            contract = Formats.require("the suite").load(files).all().get(0);
        } catch (InvalidContractException e) {
            boolean isClear = !e.problems().get(0).contains("Exception");
            add(
                    isClear ? Outcome.REFUSED : Outcome.WRONG,
                    group.path("tests").size(),
                    name + ": " + e.problems().get(0));
            return;
        }
        for (JsonNode test : group.path("tests")) {
            Checked checked = contract.check(Bytes.of(JSON.writeValueAsBytes(test.path("data"))));
            String description = test.path("description").asText();
            Outcome outcome = Outcome.WRONG;
            if (checked.isViolated() != test.path("valid").booleanValue()
                    && !checked.describe().contains("the check ended")) {
                outcome = Outcome.PASSED;
            } else if (group.path("tags").toString().contains("format-annotation")) {
                outcome = Outcome.DEVIATES;
            }
            add(outcome, 1, name + ", " + description + ": " + test.path("data") + " " + checked.describe());
        }
    }

    private void add(Outcome outcome, int cases, String line) {
        counts.merge(outcome, cases, Integer::sum);
        if (outcome != Outcome.PASSED) {
            System.out.println(outcome + " " + line);
        }
    }

    private int count(Outcome outcome) {
        return counts.getOrDefault(outcome, 0);
    }

    /** Reads a list such as {@code =3,7,<=2020}, in which the first term that is not older than the release decides. */
    private static boolean applies(String compatibility, int release) {
        boolean applies = true;
        for (String term : compatibility.split(",", -1)) {
            int bound = Integer.parseInt(term.replaceFirst("^<?=", ""));
            applies = term.startsWith("<=")
                    ? release <= bound
                    : term.startsWith("=") ? release == bound : release >= bound;
            if (release <= bound) {
                break;
            }
        }
        return applies;
    }

    /** A schema without a draft is read as the newest. */
    private static void stateDraft(JsonNode schema, Draft draft) {
        if (schema instanceof ObjectNode object && !schema.has("$schema") && draft != Draft.V2020) {
            object.put("$schema", draft.address());
        }
    }

    /** Tailrace fetches nothing, so a case's external schemas become files that have their addresses as ids. */
    private static Map<String, Bytes> externalSchemas(JsonNode group, Draft draft) throws IOException {
        Map<String, Bytes> files = new HashMap<>();
        for (Map.Entry<String, JsonNode> external :
                group.path("externalSchemas").properties()) {
            ObjectNode schema = (ObjectNode) external.getValue();
            stateDraft(schema, draft);
            if (!schema.has(draft.idKeyword())) {
                schema.put(draft.idKeyword(), external.getKey());
            }
            files.put("external/" + files.size() + ".json", Bytes.of(JSON.writeValueAsBytes(schema)));
        }
        return files;
    }

    private static List<Path> filesIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file ->
                            file.toString().endsWith(".json") && !file.startsWith(directory.resolve("proposals")))
                    .sorted()
                    .toList();
        }
    }

    private static int releaseOf(Draft draft) {
        return Integer.parseInt(draft.name().substring(1));
    }
}
