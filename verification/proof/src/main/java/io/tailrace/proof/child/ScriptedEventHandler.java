package io.tailrace.proof.child;

import io.tailrace.embedded.harness.SqlRunner;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.proof.child.KillPointInterceptor.ExecutorStep;
import java.sql.SQLException;
import java.util.Set;

/** The event handler of the executor's crash test: inserts an effect row, and fails a few events once. Thread-safe. */
public final class ScriptedEventHandler implements EventHandler {

    public static final String SUBSCRIPTION = "proved";

    static final String PREFIX = "proved.";

    /** The name of the events that have a transaction each. */
    public static final String ALONE = PREFIX + "alone";

    /** The name of the events that may share a transaction. */
    public static final String SHARING = PREFIX + "sharing";

    /** Failures are rare, because an executor stops sharing after many rollbacks. */
    private static final int FAILS_ONE_IN = 251;

    private final ParentChannel parent;
    private final boolean sharing;

    ScriptedEventHandler(ParentChannel parent, boolean sharing) {
        this.parent = parent;
        this.sharing = sharing;
    }

    @Override
    public String subscription() {
        return SUBSCRIPTION;
    }

    @Override
    public Set<String> events() {
        return Set.of(sharing ? SHARING : ALONE);
    }

    @Override
    public boolean sharesTransaction() {
        return sharing;
    }

    @Override
    public Result handle(EventContext event) throws SQLException, PayloadUnreadable {
        SqlRunner.execute(event.connection(), "INSERT INTO proof_event_effect (id) VALUES (?)", event.id());
        if (event.attempt() == 1 && event.payloadAs(Long.class) % FAILS_ONE_IN == 0) {
            return Result.failure("as it was told");
        }
        if (sharing && ScriptedHandler.continuesTransaction(event.connection())) {
            parent.onStep(ExecutorStep.IN_SHARED_EVENT_TRANSACTION);
        }
        return Result.success();
    }
}
