import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.client.TailraceClient;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.Set;

/** A one-file application that needs only the package's jars. Takes a JDBC URL. */
public final class App implements CommandHandler {

    record Reminder(long order) {}

    public static void main(String[] arguments) throws Exception {
        TailraceClient tailrace = TailraceClient.create();
        try (var connection = DriverManager.getConnection(arguments[0])) {
            connection.setAutoCommit(false);
            tailrace.outbox().publish(connection, Event.of("sales.order-placed").json("{}"));
            tailrace.commands().schedule(connection, Command.of("remind").json("{\"order\": 42}"), Duration.ZERO);
            connection.commit();
        }
    }

    @Override
    public Set<String> names() {
        return Set.of("remind");
    }

    @Override
    public Result handle(CommandContext command) throws Exception {
        System.out.println(
                "reminded of order " + command.payloadAs(Reminder.class).order());
        return Result.success();
    }
}
