package io.tailrace.spring;

import java.lang.StackWalker.StackFrame;
import java.util.Comparator;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.util.ClassUtils;

/**
 * The kind of Hibernate callback in which a thread is. It is read from the stack, because a session does not tell: its
 * flag for flushing is off during an IDENTITY insert, a cascade and a load, where a flush does the same harm.
 */
enum OrmCallback {
    NONE,
    /** The session is in the middle of an operation, which a flush would repeat. */
    DURING_OPERATION,
    /** A post-commit listener, which Hibernate calls before Spring learns of the commit. */
    AFTER_TRANSACTION;

    private static final boolean HIBERNATE_PRESENT =
            ClassUtils.isPresent("org.hibernate.Session", OrmCallback.class.getClassLoader());

    static OrmCallback current() {
        if (!HIBERNATE_PRESENT) {
            return NONE;
        }
        // The callers of the innermost commit belong to an outer transaction, which has another session.
        return StackWalker.getInstance()
                .walk(frames -> frames.takeWhile(frame ->
                                !frame.getClassName().equals(AbstractPlatformTransactionManager.class.getName()))
                        .map(OrmCallback::of)
                        .max(Comparator.naturalOrder())
                        .orElse(NONE));
    }

    /** Hibernate's other frames, such as those of {@code doWork} or of a result stream, leave the session usable. */
    private static OrmCallback of(StackFrame frame) {
        String type = frame.getClassName();
        if (!type.startsWith("org.hibernate.")) {
            return NONE;
        }
        if (frame.getMethodName().equals("afterTransactionCompletion")) {
            return AFTER_TRANSACTION;
        }
        return type.contains(".event.") || type.contains(".action.") ? DURING_OPERATION : NONE;
    }
}
