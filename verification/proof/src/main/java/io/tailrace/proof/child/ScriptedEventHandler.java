package io.tailrace.proof.child;

import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.proof.child.KillPointInterceptor.ExecutorStep;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;

/** The event handler of the executor's crash test: inserts an effect row, and fails a few events once. Thread-safe. */
public final class ScriptedEventHandler implements EventHandler {

    public static final String SUBSCRIPTION = "proved";

    /** The first segments of the events' names. Each has its own destination. */
    public static final List<String> CONTEXTS = List.of("ordered", "paid");

    /** Ends the names of the events that have a transaction each. */
    public static final String ALONE = ".alone";

    /** Ends the names of the events that may share a transaction. */
    public static final String SHARING = ".sharing";

    /** Failures are rare, because an executor stops sharing after many rollbacks. */
    private static final int FAILS_ONE_IN = 251;

    private final ParentChannel parent;
    private final boolean sharing;

    ScriptedEventHandler(ParentChannel parent, boolean sharing) {
        this.parent = parent;
        this.sharing = sharing;
    }

    /** Returns the name with this ending in each context. */
    public static List<String> names(String ending) {
        return CONTEXTS.stream().map(context -> context + ending).toList();
    }

    @Override
    public String subscription() {
        return SUBSCRIPTION;
    }

    @Override
    public Set<String> events() {
        return Set.copyOf(names(sharing ? SHARING : ALONE));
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
