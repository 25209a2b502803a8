package io.tailrace.spring.test.database;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.TestContextManager;

/** Drives Spring's test framework directly, because its JUnit extension needs JUnit 6. */
final class SpringTests {
    private SpringTests() {}

    static ConfigurableApplicationContext load(Class<?> test) {
        return (ConfigurableApplicationContext)
                new TestContextManager(test).getTestContext().getApplicationContext();
    }

    static void run(Class<?> test, String... methods) throws Exception {
        var framework = new TestContextManager(test);
        for (String name : methods) {
            Object instance = test.getDeclaredConstructor().newInstance();
            var method = test.getDeclaredMethod(name);
            framework.prepareTestInstance(instance);
            framework.beforeTestMethod(instance, method);
            try {
                method.invoke(instance);
            } finally {
                framework.afterTestMethod(instance, method, null);
            }
        }
    }
}
