package io.tailrace.spring.test;

import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/** Tells the {@link TestSession} when a test begins and ends. Every Spring test loads it, also without the testing library. */
final class TestBoundaries implements TestExecutionListener {
    static final String SESSION_BEAN = "tailraceTestSession";

    @Override
    public void beforeTestMethod(TestContext test) {
        if (hasSession(test)) {
            test.getApplicationContext().getBean(TestSession.class).beginTest();
        }
    }

    @Override
    public void afterTestMethod(TestContext test) {
        if (hasSession(test)) {
            test.getApplicationContext().getBean(TestSession.class).endTest();
        }
    }

    private static boolean hasSession(TestContext test) {
        return test.hasApplicationContext() && test.getApplicationContext().containsBean(SESSION_BEAN);
    }
}
