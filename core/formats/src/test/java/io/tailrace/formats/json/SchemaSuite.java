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

    private final Map<String, Bytes> remotes;

    private SchemaSuite(Map<String, Bytes> remotes) {
        this.remotes = remotes;
    }

    private enum Outcome {
        PASSED,
        /** The schema does not load, with a message. */
        REFUSED,
        /** The suite expects that a format is not asserted. */
        DEVIATES,
        WRONG
    }

    public static void main(String[] arguments) throws IOException {
        boolean hasCases = false;
        boolean hasWrong = false;
        for (Draft draft : Draft.values()) {
            Path directory = Path.of(arguments[0], "tests", directoryOf(draft));
            if (!Files.isDirectory(directory)) {
                System.out.println(directoryOf(draft) + ": not in this checkout");
                continue;
            }
            SchemaSuite suite = new SchemaSuite(remotes(Path.of(arguments[0], "remotes"), draft));
            for (Path file : filesIn(directory)) {
                for (JsonNode group : JSON.readTree(file.toFile())) {
                    suite.run(directory.relativize(file).toString(), group, draft);
                }
            }
            System.out.printf(
                    "%s: %d passed, %d refused, %d deviations, %d wrong%n",
                    directoryOf(draft),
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
        if (schema instanceof ObjectNode object && !schema.has("$schema") && draft != Draft.V2020) {
            object.put("$schema", draft.address());
        }
        String name = file + ", " + group.path("description").asText();
        Map<String, Bytes> files = new HashMap<>(remotes);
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
            } else if (file.equals("format.json") && description.contains("only an annotation")) {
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

    /** Tailrace fetches nothing, so the suite's remote schemas become files that have their addresses as ids. */
    private static Map<String, Bytes> remotes(Path directory, Draft draft) throws IOException {
        Map<String, Bytes> remotes = new HashMap<>();
        for (Path file : Files.isDirectory(directory) ? filesIn(directory) : List.<Path>of()) {
            String path = directory.relativize(file).toString().replace('\\', '/');
            ObjectNode schema = (ObjectNode) JSON.readTree(file.toFile());
            if (!schema.has(draft.idKeyword())) {
                schema.put(draft.idKeyword(), "http://localhost:1234/" + path);
            }
            remotes.put("remotes/" + path, Bytes.of(JSON.writeValueAsBytes(schema)));
        }
        return remotes;
    }

    private static List<Path> filesIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.toString().endsWith(".json"))
                    .sorted()
                    .toList();
        }
    }

    private static String directoryOf(Draft draft) {
        return switch (draft) {
            case V4 -> "draft4";
            case V6 -> "draft6";
            case V7 -> "draft7";
            case V2019 -> "draft2019-09";
            case V2020 -> "draft2020-12";
        };
    }
}
