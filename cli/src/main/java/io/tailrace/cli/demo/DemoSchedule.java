package io.tailrace.cli.demo;

import io.tailrace.cli.demo.ShopDatabase.Effect;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The demo's recurring command, a sales report. Its effects are numbered by their due time, so that a gap shows. */
final class DemoSchedule implements CommandHandler {

    static final String NAME = "sales-report";
    static final int INTERVAL_SECONDS = 2;
    static final int MIN_RUNS = 3;

    private static final String COMMAND = "reports.sales";

    /** The section of the configuration file that declares the schedule. */
    static final String CONFIG = """
            schedules:
              %s: {command: %s, every: %ds, missed: all, overlap: allow}
            """.formatted(NAME, COMMAND, INTERVAL_SECONDS);

    /** @param missing the due times between the first run and the last that have no run */
    record Runs(long total, long missing, long duplicated) {}

    static Runs count(List<Effect> effects) {
        List<Integer> numbers = effects.stream()
                .filter(effect -> effect.name().equals(COMMAND))
                .map(Effect::sequence)
                .toList();
        TreeSet<Integer> distinct = new TreeSet<>(numbers);
        int expected = distinct.isEmpty() ? 0 : distinct.last() - distinct.first() + 1;
        return new Runs(numbers.size(), expected - distinct.size(), numbers.size() - distinct.size());
    }

    @Override
    public Set<String> names() {
        return Set.of(COMMAND);
    }

    @Override
    public Result handle(CommandContext command) throws SQLException {
        long number = command.occurrence().orElseThrow().dueAt().getEpochSecond() / INTERVAL_SECONDS;
        ShopHandlers.insertEffect(command, new ShopHandlers.OrderPayload(Math.toIntExact(number), 0));
        return Result.success();
    }
}
