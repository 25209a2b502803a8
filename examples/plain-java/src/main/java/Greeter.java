import io.tailrace.client.TailraceCommand;
import io.tailrace.client.TailraceEvent;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.runtime.Tailrace;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Publishes an event, schedules a command and handles it. Arguments: the configuration file and the JDBC URL. */
public class Greeter {
    @TailraceEvent("users.signed-up")
    record SignedUp(String name) {}

    @TailraceCommand("greet")
    record Greet(String name) {}

    private final CompletableFuture<String> greeted = new CompletableFuture<>();

    @OnCommand
    void greet(Greet command) {
        greeted.complete(command.name());
    }

    void main(String[] arguments) throws Exception {
        var handlers = Handlers.builder().addMethods(this).build();
        var builder = Tailrace.builder(Path.of(arguments[0])).handlers(handlers);
        try (var tailrace = builder.start();
                var connection = DriverManager.getConnection(arguments[1])) {
            connection.setAutoCommit(false);
            tailrace.client().outbox().publish(connection, new SignedUp("world"));
            tailrace.client().commands().schedule(connection, new Greet("world"));
            connection.commit();
            IO.println("Hello, " + greeted.get(2, TimeUnit.MINUTES));
        }
    }
}
