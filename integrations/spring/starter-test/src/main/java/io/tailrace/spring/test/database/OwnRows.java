package io.tailrace.spring.test.database;

import io.tailrace.spring.test.AutoConfigureTailrace;
import io.tailrace.testing.TailraceTesting;
import java.sql.SQLException;
import org.springframework.core.Ordered;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.TestExecutionListener;

/** Hides from each test the rows that exist when it begins. */
final class OwnRows implements TestExecutionListener, Ordered {
    /** Precedes {@code @BeforeTransaction} and {@code @Sql}, whose rows belong to the test. */
    @Override
    public int getOrder() {
        return 3_900;
    }

    @Override
    public void beforeTestMethod(TestContext test) throws SQLException {
        if (TestContextAnnotationUtils.hasAnnotation(test.getTestClass(), AutoConfigureTailrace.class)) {
            test.getApplicationContext().getBean(TailraceTesting.class).ignoreExistingRows();
        }
    }
}
