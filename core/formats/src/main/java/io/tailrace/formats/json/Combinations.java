package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.tailrace.formats.json.Evaluation.Keyword;
import io.tailrace.formats.json.Evaluation.Schema;
import io.tailrace.formats.json.Outcome.Failure;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The keywords that apply further schemas to the same value. */
final class Combinations {

    /** The failure of {@code oneOf} when more than one alternative fits. */
    static final String SEVERAL = "x-several";

    private Combinations() {}

    static Keyword reference(Schema target) {
        return (evaluation, outcome) -> outcome.include(evaluation.follow(target, outcome));
    }

    static Keyword allOf(List<Schema> schemas) {
        return (evaluation, outcome) -> {
            for (Schema schema : schemas) {
                outcome.include(evaluation.trial(schema, outcome));
            }
        };
    }

    static Keyword not(JsonNode argument, Schema schema) {
        return (evaluation, outcome) -> {
            if (evaluation.trial(schema, outcome).fits()) {
                outcome.fail("not", argument);
            }
        };
    }

    static Keyword condition(Schema condition, Schema then, Schema otherwise) {
        return (evaluation, outcome) -> {
            Outcome tested = evaluation.trial(condition, outcome);
            if (tested.fits()) {
                outcome.addEvaluated(tested);
            }
            outcome.include(evaluation.trial(tested.fits() ? then : otherwise, outcome));
        };
    }

    /** @param argument has a schema or an array of required names for each field */
    static Keyword dependencies(String keyword, JsonNode argument, Map<String, Schema> schemas) {
        return (evaluation, outcome) -> {
            for (Map.Entry<String, Schema> each : schemas.entrySet()) {
                if (outcome.value.has(each.getKey())) {
                    outcome.include(evaluation.trial(each.getValue(), outcome));
                    if (lacksAny(outcome.value, argument.path(each.getKey()))) {
                        outcome.fail(keyword, argument, each.getKey());
                    }
                }
            }
        };
    }

    /** @param keyword {@code anyOf} or {@code oneOf} */
    static Keyword alternatives(String keyword, JsonNode argument, List<Schema> schemas) {
        boolean isOneOf = keyword.equals("oneOf");
        return (evaluation, outcome) -> {
            boolean needsAll = isOneOf || (evaluation.needsEvaluated && !outcome.value.isEmpty());
            Misfits misfits = new Misfits(outcome);
            int fitting = 0;
            for (int i = 0; i < schemas.size() && (fitting == 0 || needsAll); i++) {
                Outcome tried = evaluation.trial(schemas.get(i), outcome);
                if (tried.fits()) {
                    fitting++;
                    outcome.addEvaluated(tried);
                } else if (fitting == 0) {
                    misfits.add(tried);
                }
            }
            if (fitting == 0) {
                misfits.report(keyword, argument);
            } else if (fitting > 1 && isOneOf) {
                outcome.fail(SEVERAL, argument);
            }
        };
    }

    private static boolean lacksAny(JsonNode object, JsonNode names) {
        for (int i = 0; names.isArray() && i < names.size(); i++) {
            if (!object.has(names.path(i).asText())) {
                return true;
            }
        }
        return false;
    }

    /**
     * Finds the alternative that a payload seems to mean, so that only its failures are reported. An alternative is not
     * meant if it wants another type, or another constant in a field such as {@code kind}.
     */
    private static final class Misfits {
        private final Outcome outcome;
        private final Set<JsonNode> otherTypes = new LinkedHashSet<>();
        private final List<Outcome> otherKinds = new ArrayList<>();
        private final List<Outcome> meant = new ArrayList<>();

        Misfits(Outcome outcome) {
            this.outcome = outcome;
        }

        void add(Outcome tried) {
            boolean isOtherKind = false;
            for (Failure failure : tried.failures()) {
                int below = failure.place().depth() - outcome.place.depth();
                if (below == 0 && failure.keyword().equals("type")) {
                    failure.argument().forEach(otherTypes::add);
                    return;
                }
                isOtherKind |= below == 1 && isConstant(failure);
            }
            List<Outcome> alike = isOtherKind ? otherKinds : meant;
            // Two show that there is no single one.
            if (alike.size() < 2) {
                alike.add(tried);
            }
        }

        void report(String keyword, JsonNode argument) {
            List<Outcome> candidates = meant.isEmpty() ? otherKinds : meant;
            if (candidates.size() == 1) {
                outcome.include(candidates.getFirst());
                return;
            }
            ArrayNode types = JsonNodeFactory.instance.arrayNode().addAll(otherTypes);
            outcome.fail(candidates.isEmpty() ? "type" : keyword, candidates.isEmpty() ? types : argument);
            // The value has failed already, and calling all its fields unknown would only mislead.
            outcome.evaluated().set(0, outcome.value.size());
        }

        private static boolean isConstant(Failure failure) {
            return failure.keyword().equals("const")
                    || (failure.keyword().equals("enum") && failure.argument().size() == 1);
        }
    }
}
