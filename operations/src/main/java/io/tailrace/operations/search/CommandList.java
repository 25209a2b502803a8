package io.tailrace.operations.search;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.trace.Gaps;
import io.tailrace.operations.work.CommandAdmin;
import io.tailrace.operations.work.CommandInfo;
import io.tailrace.operations.work.CommandInfo.Status;
import java.time.Clock;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Lists the newest commands of one source, with their details. Unlike a {@link RowSearch}, it has no time window and no
 * time limit, so its result is always complete.
 *
 * @param name in which {@code *} stands for any text
 * @param limit 1 to {@link #MAX_SIZE}
 */
public record CommandList(
        Optional<Status> status, Optional<String> name, Optional<String> key, Optional<String> tenant, int limit) {

    public static final int MAX_SIZE = 10_000;

    public CommandList {
        if (limit < 1 || limit > MAX_SIZE) {
            throw new IllegalArgumentException("the command list's limit must be 1 to " + MAX_SIZE + ", is " + limit);
        }
    }

    /** @param config of one source */
    public List<CommandInfo> read(TailraceConfig config, Clock clock) {
        Condition condition = new RowList.Filter(
                        Optional.empty(), name, tenant, key, status.map(Status::text), Optional.empty())
                .condition();
        OperatorDatabase database = new OperatorDatabase(config.source());
        Deadline never = Deadline.after(ChronoUnit.FOREVER.getDuration());
        TableSearch search =
                new TableSearch(config, Topics.COMMANDS, database, clock.instant(), never, new Gaps(config.kafka()));
        return database.read("listing commands", connection -> {
            List<UUID> ids = search.newest(connection, condition, limit).stream()
                    .map(row -> UUID.fromString(row.id()))
                    .toList();
            // A command that matched may have another status by now.
            return CommandAdmin.find(connection, config.source().tables(), ids).stream()
                    .filter(command -> status.isEmpty() || status.get() == command.status())
                    .toList();
        });
    }
}
