package io.tailrace.formats.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.networknt.schema.Error;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.dialect.Dialects;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Violation;
import java.util.List;

/** Applies a linked schema with networknt's validator. Thread-safe. */
final class Evaluator {

    private static final Dialect DIALECT = Dialect.builder(Dialects.getDraft202012())
            .keywords(Assertions.keywords())
            .keywords(Trials.keywords())
            .unknownKeywordFactory((name, context) -> null)
            .build();

    private static final SchemaRegistryConfig CONFIG = SchemaRegistryConfig.builder()
            .regularExpressionFactory(Regex::compile)
            // Preloading recurses along references. The linker has already resolved them all.
            .preloadSchema(false)
            .build();

    private final Schema schema;
    private final Expectations expectations;

    Evaluator(Linked linked, boolean hasSecrets) {
        schema = SchemaRegistry.withDialect(
                        DIALECT,
                        registry -> registry.schemaRegistryConfig(CONFIG)
                                .schemaLoader(loader -> loader.allow(address -> false)))
                .getSchema(linked.schema());
        expectations = new Expectations(linked.fieldNames(), hasSecrets);
    }

    /** Returns an empty list if the payload fits. */
    List<Violation> check(JsonNode payload) {
        ExecutionContext execution = new BoundedExecution();
        Budget budget = Budget.open();
        try (budget) {
            schema.validate(execution, payload);
        } catch (Budget.ExhaustedException e) {
            return List.of(new Violation(
                    Violation.ROOT,
                    "a payload that needs fewer steps to check; simplify the contract's alternatives and patterns"));
        }
        return execution.getErrors().isEmpty() ? List.of() : expectations.violations(execution.getErrors());
    }

    /** Keeps only the errors that can be reported. One is enough for each verdict on the way. */
    private static final class BoundedExecution extends ExecutionContext {
        @Override
        public void addError(Error error) {
            if (getErrors().size() < Checked.MAX_VIOLATIONS) {
                super.addError(error);
            }
        }
    }
}
