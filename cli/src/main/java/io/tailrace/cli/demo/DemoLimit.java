package io.tailrace.cli.demo;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import java.sql.SQLException;
import java.util.Set;

/** The demo's limited command: a newsletter for each customer, all due at once, for a mail server that takes only a few. */
final class DemoLimit implements CommandHandler {

    static final String NAME = "mail-server";
    static final int PER_SECOND = 10;

    private static final String COMMAND = "mail.send-newsletter";

    /** The section of the configuration file that declares the limit. */
    static final String CONFIG = """
            limits:
              %s: {commands: [%s], rate: %d/s}
            """.formatted(NAME, COMMAND, PER_SECOND);

    static void insertCommands(ShopDatabase database) throws SQLException {
        String sql = "INSERT INTO tailrace.internal_command (command_name) SELECT '%s' FROM generate_series(1, %d)"
                .formatted(COMMAND, DemoScenario.CUSTOMERS);
        database.runner().execute(sql);
    }

    /** A run starts between its claim and its effect, so it counts for a second only if both fall into it. */
    static long mostStartsInASecond(ShopDatabase database) throws SQLException {
        return database.runner().number("""
                SELECT coalesce(max(starts), 0) FROM (
                    SELECT count(*) AS starts FROM shop.effects a JOIN shop.effects b USING (name)
                    WHERE name = '%s' AND b.claimed_at >= a.claimed_at AND b.written_at < a.claimed_at + interval '1 second'
                    GROUP BY a.done) counted""".formatted(COMMAND));
    }

    @Override
    public Set<String> names() {
        return Set.of(COMMAND);
    }

    @Override
    public Result handle(CommandContext command) throws SQLException {
        ShopHandlers.insertEffect(command, new ShopHandlers.OrderPayload(0, 0));
        return Result.success();
    }
}
