package io.tailrace.testkit;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * JUnit extension that injects a fresh {@link Stack} into each test and cleans it up afterwards. The test's setup and
 * teardown methods get the same instance.
 */
final class StackExtension implements ParameterResolver {

    private static final Namespace NAMESPACE = Namespace.create(StackExtension.class);

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == Stack.class;
    }

    @Override
    public Stack resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return context.getStore(NAMESPACE)
                .computeIfAbsent(Stack.class, _ -> new StackResource(new Stack()), StackResource.class)
                .stack();
    }

    /** JUnit closes this after the test's teardown. */
    private record StackResource(Stack stack) implements AutoCloseable {
        @Override
        public void close() throws Exception {
            stack.cleanUp();
        }
    }
}
