import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/** Records each command in the table {@code effect}. A row in {@code fault} rejects a name, or delays it if it has no error. */
public final class ShopHandler implements CommandHandler {

    private static final AtomicInteger TIMEOUTS = new AtomicInteger();

    @Override
    public Set<String> names() {
        return Set.of(System.getenv("SHOP_COMMANDS").split(","));
    }

    @Override
    public Result handle(CommandContext command) throws SQLException {
        try (var faults = command.connection().prepareStatement("SELECT error FROM fault WHERE name = ?");
                var effect = command.connection().prepareStatement("INSERT INTO effect VALUES (?, ?)")) {
            faults.setString(1, command.name());
            var fault = faults.executeQuery();
            if (fault.next()) {
                String error = fault.getString(1);
                if ("timeout".equals(error)) {
                    Random random = new Random(TIMEOUTS.incrementAndGet());
                    String id = new String(random.ints(8, 'a', 'z' + 1).toArray(), 0, 8);
                    throw new IllegalStateException("the call failed", new SocketTimeoutException("no answer for ch_" + id));
                }
                return error == null ? Result.snooze(Instant.now().plusSeconds(1)) : Result.rejected(error);
            }
            effect.setObject(1, command.id());
            effect.setString(2, command.name());
            effect.executeUpdate();
            return Result.success();
        }
    }
}
