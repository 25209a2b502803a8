package io.tailrace.formats.registry;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.format.RegistryRule;
import io.tailrace.formats.schema.Compiled;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads the {@code ruleSet} of a schema in Confluent's registry. A rule of an unknown kind counts as a change. */
final class RuleSets {

    static final String PAYLOAD_ENCRYPTION = "ENCRYPT_PAYLOAD";

    /** These apply only to the fields that have one of the rule's tags, or to all fields if the rule has no tags. */
    private static final Set<String> FIELD_TYPES = Set.of("ENCRYPT", "CEL_FIELD");

    private static final Set<String> READER_MODES = Set.of("READ", "UPGRADE", "DOWNGRADE", "UPDOWN");

    private RuleSets() {}

    /**
     * Returns the rules that have an effect. A registry adds its default rules to every new schema, so a rule for tags
     * that both the schema and the contract lack is left out.
     *
     * @param references the texts of the schemas that it refers to
     * @param contract its tags count too, and those of other events in a shared file do not
     */
    static List<RegistryRule> read(JsonNode schema, Collection<String> references, @Nullable Compiled contract) {
        List<String> texts = new ArrayList<>(references);
        texts.add(schema.path("schema").asText());
        if (contract != null && !schema.path("ruleSet").isEmpty()) {
            texts.addAll(contract.source().texts());
            texts.replaceAll(contract::withoutUnusedTypes);
        }
        texts.add(schema.at("/metadata/tags").toString());
        List<RegistryRule> rules = new ArrayList<>();
        for (JsonNode phase : schema.path("ruleSet")) {
            for (JsonNode rule : phase) {
                String type = rule.path("type").asText();
                if (!rule.path("disabled").asBoolean() && (!FIELD_TYPES.contains(type) || selectsAField(rule, texts))) {
                    boolean changesPayload = !rule.path("kind").asText().equals("CONDITION")
                            && !READER_MODES.contains(rule.path("mode").asText());
                    rules.add(new RegistryRule(
                            SafeText.of(rule.path("name").asText()), SafeText.of(type), changesPayload));
                }
            }
        }
        return List.copyOf(rules);
    }

    /** Every format writes a tag as a string. Searching the text also finds it in places that no parser here reads. */
    private static boolean selectsAField(JsonNode rule, List<String> texts) {
        for (JsonNode each : rule.path("tags")) {
            String tag = each.asText();
            boolean mayBeEscaped = !tag.matches("[\\w .:-]+");
            if (mayBeEscaped
                    || texts.stream()
                            .anyMatch(text -> text.contains("\"" + tag + "\"") || text.contains("'" + tag + "'"))) {
                return true;
            }
        }
        return rule.path("tags").isEmpty();
    }
}
