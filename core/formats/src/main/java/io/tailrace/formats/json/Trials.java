package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.TextNode;
import com.networknt.schema.Error;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.keyword.AbstractKeywordValidator;
import com.networknt.schema.keyword.Keyword;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.path.NodePath;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The keywords {@code anyOf}, {@code oneOf} and {@code propertyNames}. The validator's own keep every error of every
 * trial, without a bound. These report only the alternative that the payload seems to mean.
 */
record Trials(String name) implements Keyword {

    /** The error of {@code oneOf} when more than one alternative fits. */
    static final String SEVERAL = "x-several";

    private static final String NAMES = "propertyNames";

    static List<Keyword> keywords() {
        return List.of(new Trials("anyOf"), new Trials("oneOf"), new Trials(NAMES));
    }

    @Override
    public String getValue() {
        return name;
    }

    @Override
    public KeywordValidator newValidator(
            SchemaLocation location, JsonNode value, Schema parent, SchemaContext context) {
        List<Schema> schemas = new ArrayList<>();
        if (name.equals(NAMES)) {
            schemas.add(context.newSchema(location, value, parent));
        } else {
            value.forEach(each -> schemas.add(context.newSchema(location.append(schemas.size()), each, parent)));
        }
        return new AbstractKeywordValidator(this, value, location) {
            @Override
            public void validate(ExecutionContext execution, JsonNode node, JsonNode root, NodePath place) {
                if (name.equals(NAMES)) {
                    tryNames(execution, schemas.get(0), node, place);
                } else {
                    tryAlternatives(execution, schemas, value, node, place);
                }
            }
        };
    }

    private void tryNames(ExecutionContext execution, Schema schema, JsonNode node, NodePath place) {
        for (Map.Entry<String, JsonNode> field : node.properties()) {
            if (!errorsOf(execution, schema, 0, TextNode.valueOf(field.getKey()), place)
                    .isEmpty()) {
                Assertions.fail(execution, name, schema.getSchemaNode(), place);
                return;
            }
        }
    }

    private void tryAlternatives(
            ExecutionContext execution, List<Schema> schemas, JsonNode value, JsonNode node, NodePath place) {
        // The unevaluated keywords need to know what each fitting alternative has evaluated.
        boolean needsAll = name.equals("oneOf")
                || execution.isUnevaluatedPropertiesPresent()
                || execution.isUnevaluatedItemsPresent();
        List<List<Error>> failures = new ArrayList<>();
        int fitting = 0;
        for (int i = 0; i < schemas.size() && (fitting == 0 || needsAll); i++) {
            List<Error> errors = errorsOf(execution, schemas.get(i), i, node, place);
            if (errors.isEmpty()) {
                fitting++;
            } else {
                failures.add(errors);
            }
        }
        if (fitting == 0) {
            report(execution, failures, value, place);
        } else if (fitting > 1 && name.equals("oneOf")) {
            Assertions.fail(execution, SEVERAL, value, place);
        }
    }

    private static List<Error> errorsOf(
            ExecutionContext execution, Schema schema, int index, JsonNode node, NodePath place) {
        List<Error> outer = execution.getErrors();
        List<Error> errors = new ArrayList<>();
        execution.setErrors(errors);
        execution.evaluationPathAddLast(index);
        schema.validate(execution, node, node, place);
        execution.evaluationPathRemoveLast();
        execution.setErrors(outer);
        return errors;
    }

    /** An alternative is not meant if it wants another type, or another constant in a field such as {@code kind}. */
    private void report(ExecutionContext execution, List<List<Error>> failures, JsonNode value, NodePath place) {
        ArrayNode types = JsonNodeFactory.instance.arrayNode();
        List<List<Error>> meant = new ArrayList<>();
        for (List<Error> errors : failures) {
            errors.stream()
                    .filter(error -> error.getKeyword().equals("type")
                            && error.getInstanceLocation().equals(place))
                    .findFirst()
                    .ifPresentOrElse(error -> types.add(error.getSchemaNode()), () -> meant.add(errors));
        }
        if (meant.isEmpty()) {
            Assertions.fail(execution, "type", types, place);
            return;
        }
        if (meant.size() > 1) {
            meant.removeIf(errors -> errors.stream().anyMatch(error -> isOtherKind(error, place)));
        }
        if (meant.size() == 1) {
            meant.get(0).forEach(execution::addError);
        } else {
            Assertions.fail(execution, name, value, place);
        }
    }

    private static boolean isOtherKind(Error error, NodePath place) {
        boolean isConstant = error.getKeyword().equals("const")
                || (error.getKeyword().equals("enum") && error.getSchemaNode().size() == 1);
        return isConstant && place.equals(error.getInstanceLocation().getParent());
    }
}
