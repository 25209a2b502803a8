package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.networknt.schema.Error;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.keyword.AbstractKeywordValidator;
import com.networknt.schema.keyword.Keyword;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.path.NodePath;
import java.math.BigDecimal;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/**
 * The keywords that replace the validator's own. Those compare {@code 1.0} and {@code 1} as different within objects,
 * take large integers through a double or a long, can log a map's keys, and know no {@link Budget}.
 */
final class Assertions {

    /** Stands in every linked schema, and pays for applying it. */
    static final String STEPS = "x-steps";

    /** In draft 4, {@code 1.0} is no integer. */
    static final String NO_FRACTION = "x-no-fraction";

    /** Stands for {@code format}, which the validator lets nothing replace. */
    static final String FORMAT = "x-format";

    /** What a string must contain: {@code JSON}, {@code base64} or {@code JSON in base64}. */
    static final String CONTENT = "x-content";

    /** Schemas that are applied within each other; far below what overflows a thread's stack. */
    private static final int MAX_NESTING = 700;

    private Assertions() {}

    /** Whether a value passes. */
    private interface Test extends BiPredicate<ExecutionContext, JsonNode> {}

    static List<Keyword> keywords() {
        return List.of(
                new Assertion(STEPS, weight -> pay(weight.intValue())),
                new Assertion(NO_FRACTION, value -> (execution, node) -> !node.isFloatingPointNumber()),
                bound("minimum", order -> order >= 0),
                bound("maximum", order -> order <= 0),
                bound("exclusiveMinimum", order -> order > 0),
                bound("exclusiveMaximum", order -> order < 0),
                new Assertion("multipleOf", value -> multipleOf(value.decimalValue())),
                new Assertion("enum", Assertions::oneOf),
                new Assertion("const", value -> oneOf(List.of(value))),
                new Assertion("uniqueItems", value -> (execution, node) -> !value.booleanValue() || isUnique(node)),
                new Assertion("pattern", value -> pattern(Regex.compile(value.textValue()))),
                new Assertion(CONTENT, value -> format(text -> TextFormats.contains(text, value.textValue()))),
                new Assertion(FORMAT, value -> format(TextFormats.of(value.textValue()))));
    }

    /** Records that a value fails a keyword. {@link Expectations} words it. */
    static void fail(ExecutionContext execution, String keyword, JsonNode schema, NodePath place) {
        execution.addError(Error.builder()
                .keyword(keyword)
                .schemaNode(schema)
                .instanceLocation(place)
                .build());
    }

    private static Test pay(int weight) {
        return (execution, node) -> {
            if (execution.getEvaluationSchema().size() > MAX_NESTING) {
                throw new Budget.ExhaustedException();
            }
            Budget budget = Budget.current();
            budget.spend((long) weight + node.size());
            budget.read(
                    node.isTextual()
                            ? node.textValue().length()
                            : node.isBigDecimal() ? digits(node.decimalValue()) : 0);
            return true;
        };
    }

    private static Keyword bound(String name, IntPredicate accepts) {
        return new Assertion(name, value -> {
            BigDecimal bound = value.decimalValue();
            return (execution, node) ->
                    !node.isNumber() || accepts.test(node.decimalValue().compareTo(bound));
        });
    }

    private static Test multipleOf(BigDecimal divisor) {
        return (execution, node) -> {
            if (!node.isNumber()) {
                return true;
            }
            BigDecimal number = node.decimalValue();
            Budget.current().read(digits(number) + digits(divisor));
            int scale = Math.max(number.scale(), divisor.scale());
            return number.setScale(scale)
                            .unscaledValue()
                            .remainder(divisor.setScale(scale).unscaledValue())
                            .signum()
                    == 0;
        };
    }

    private static long digits(BigDecimal number) {
        return (long) number.precision() + Math.abs(number.scale());
    }

    private static Test oneOf(Iterable<JsonNode> values) {
        Set<String> strings = new HashSet<>();
        Set<String> others = new HashSet<>();
        for (JsonNode value : values) {
            if (value.isTextual()) {
                strings.add(value.textValue());
            } else {
                others.add(Canonical.of(value));
            }
        }
        return (execution, node) -> node.isTextual()
                ? strings.contains(node.textValue())
                : !others.isEmpty() && others.contains(canonical(node));
    }

    private static boolean isUnique(JsonNode node) {
        Set<String> seen = new HashSet<>();
        for (int i = 0; node.isArray() && i < node.size(); i++) {
            if (!seen.add(canonical(node.path(i)))) {
                return false;
            }
        }
        return true;
    }

    private static String canonical(JsonNode node) {
        String text = Canonical.of(node);
        Budget.current().read(4L * text.length());
        return text;
    }

    private static Test pattern(Regex regex) {
        return (execution, node) -> !node.isTextual() || regex.matches(node.textValue());
    }

    private static Test format(Predicate<String> format) {
        return (execution, node) -> !node.isTextual() || format.test(node.textValue());
    }

    private record Assertion(String name, Function<JsonNode, Test> compile) implements Keyword {

        @Override
        public String getValue() {
            return name;
        }

        @Override
        public KeywordValidator newValidator(
                SchemaLocation location, JsonNode value, Schema parent, SchemaContext schema) {
            Test test = compile.apply(value);
            return new AbstractKeywordValidator(this, value, location) {
                @Override
                public void validate(ExecutionContext execution, JsonNode node, JsonNode root, NodePath place) {
                    if (!test.test(execution, node)) {
                        fail(execution, name, value, place);
                    }
                }
            };
        }
    }
}
