package io.tailrace.cli.verbs.db;

import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.SubscriberCheck;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The steps of {@code db migrate} that run only on request, because they can affect applications. */
final class SchemaSteps {

    enum Unsigned {
        ACCEPT,
        REFUSE
    }

    @Option(
            names = "--unsigned-messages",
            paramLabel = "<policy>",
            description = "accept or refuse WAL messages that applications write with pg_logical_emit_message."
                    + " A new installation refuses them. One that is older than the signatures migrates only"
                    + " after you have chosen.")
    private @Nullable Unsigned unsigned;

    /** @throws UsageError if a step needs tables outside the scope */
    void requireWithin(Scope scope) {
        if (scope != Scope.ALL && unsigned != null) {
            throw new UsageError("--unsigned-messages has no effect with --only inbox");
        }
    }

    /**
     * Refuses to migrate an installation that must choose a policy for unsigned messages, unless the option does so.
     *
     * @param oneOfAll the source is one of several and was not named, so the option may be the answer for another source
     */
    void requireAnswer(Connection connection, SourceConfig source, Scope scope, boolean oneOfAll) throws SQLException {
        if (scope == Scope.ALL && unsigned == null) {
            Schema.messageQuestion(connection, source.tables()).ifPresent(question -> {
                throw new StartRefused(question);
            });
        } else if (unsigned != null
                && oneOfAll
                && Schema.hasOtherMessagePolicy(connection, source.tables(), unsigned == Unsigned.ACCEPT)) {
            throw new StartRefused(
                    ("nothing was migrated, because this source %s unsigned messages, and the option may be meant for another source."
                                    + " Fix: to keep the policy, migrate without --unsigned-messages; to change it, add --source %s")
                            .formatted(unsigned == Unsigned.ACCEPT ? "refuses" : "accepts", source.name()));
        }
    }

    /** Runs the requested steps on a migrated schema, and returns a line for each change. */
    List<String> run(Connection connection, TableNames tables, Consumer<String> progress) throws SQLException {
        List<String> changes = new ArrayList<>();
        if (unsigned == Unsigned.ACCEPT && Schema.acceptUnsignedMessages(connection, tables)) {
            changes.add("unsigned messages are accepted from now on");
        }
        if (unsigned == Unsigned.REFUSE && Schema.refuseUnsignedMessages(connection, tables, progress)) {
            changes.add("unsigned messages are refused from now on");
        }
        return changes;
    }

    /** Returns advice on the steps that a migrated schema still lacks. */
    static List<String> notices(Connection connection, TableNames tables) throws SQLException {
        return Stream.concat(
                        Schema.messageNotice(connection, tables).stream(),
                        SubscriberCheck.notices(connection, tables).stream())
                .toList();
    }
}
