import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.runtime.Tailrace;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Publishes an event, schedules a command and handles it. Arguments: the configuration file and the JDBC URL. */
public class Greeter {
    record Greeting(String name) {}

    public static void main(String[] arguments) throws Exception {
        var greeted = new CompletableFuture<String>();
        var handler = CommandHandler.of("greet", Greeting.class, (greeting, command) -> {
            greeted.complete(greeting.name());
            return Result.success();
        });
        try (var tailrace = Tailrace.start(Path.of(arguments[0]), handler);
                var connection = DriverManager.getConnection(arguments[1])) {
            String payload = "{\"name\": \"world\"}";
            connection.setAutoCommit(false);
            tailrace.client()
                    .outbox()
                    .publish(connection, Event.of("users.signed-up").json(payload));
            tailrace.client()
                    .commands()
                    .schedule(connection, Command.of("greet").json(payload));
            connection.commit();
            System.out.println("Hello, " + greeted.get(2, TimeUnit.MINUTES));
        }
    }
}
