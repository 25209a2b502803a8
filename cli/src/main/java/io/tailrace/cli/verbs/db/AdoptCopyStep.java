package io.tailrace.cli.verbs.db;

import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.route.TopicTemplate;
import io.tailrace.engine.EngineOperations;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.engine.publish.RivalEngineCheck;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.kafka.read.NewestPosition;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.RecordedDestinations;
import io.tailrace.kafka.topic.TopicDefaults;
import io.tailrace.postgres.CopyCheck;
import io.tailrace.postgres.DataOrigin;
import io.tailrace.postgres.format.PositionJson;
import io.tailrace.schema.CopyAdoption;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Source;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * The step {@code db migrate --adopt-copy} for one source. It makes sure that the configured topics are not the
 * original's, gives the database its new owner, and replaces the position that an earlier copy has left.
 */
record AdoptCopyStep(TailraceConfig config, Ownership ownership, Consumer<String> progress) {

    /** Under {@code copy/<slot>}, the operations topic names the namespace whose copies may replace each other there. */
    private static final String MARK = OperationsKey.ADOPTED_COPY.prefix();

    /** Returns a line for each change. A database that is empty or already adopted needs none. */
    List<String> run(Connection connection) throws SQLException {
        CopyAdoption adoption = new CopyAdoption(connection, config.source().tables(), ownership);
        List<String> changes = new ArrayList<>(adoption.restoreHistory(progress));
        Optional<Source> recorded = adoption.owner();
        if (recorded.isEmpty()) {
            return changes;
        }
        Ownership former = recorded.get().ownership();
        Optional<String> position =
                NewestPosition.read(config, ownership.slot()).map(NewestPosition::json);
        boolean owned = former.equals(ownership) && adoption.hasSlotOf(ownership);
        boolean started = recorded.get().started();
        DataOrigin origin = DataOrigin.read(connection, config.source().tables());
        if (origin == DataOrigin.MIXED_IN_NAMESPACE
                && former.namespace().equals(ownership.namespace())
                && !isMarked()) {
            throw new StartRefused("nothing shows that this database is a copy. "
                    + DataOrigin.doubt(connection, config.source().tables()).orElse(""));
        }
        boolean hasNewPublication = started && position.isPresent() && hasNewPublication(adoption, position.get());
        // A restore over a database keeps its slot. The original may be restored too, but its namespace has no mark.
        boolean isRefreshed = owned
                && (origin == DataOrigin.MIXED || ((origin != DataOrigin.OWN || hasNewPublication) && isMarked()));
        // An owner that has not started takes a position only to finish an interrupted adoption, which left its mark.
        if (owned
                && !isRefreshed
                && !hasNewPublication
                && position.isPresent()
                && (started ? CopyCheck.read(connection, config).doubt(position).isEmpty() : !isMarked())) {
            progress.accept(
                    "nothing to adopt: namespace %s already belongs to this database. A copy of it needs another namespace"
                            .formatted(ownership.namespace()));
            adoption.unfinishedRows()
                    .ifPresent(rows -> progress.accept("these unfinished rows stay, and can run here: " + rows));
            return changes;
        }
        if (!owned || started || isRefreshed) {
            if (isRefreshed) {
                adoption.refuseTakenSlot();
                if (origin == DataOrigin.MIXED && !isMarked()) {
                    for (Ownership original : adoption.foreignOwners()) {
                        requireSeparateFrom(adoption, original);
                    }
                }
            } else {
                requireCopy(adoption, former);
            }
            new RivalEngineCheck(config).beforeReplacing();
            if (former.namespace().equals(ownership.namespace()) || position.isPresent()) {
                // It also fails for a principal without the engine's rights, while the database is still unchanged.
                new EngineTopics(TopicDefaults.fitted(config))
                        .ensure(config.topics().autoCreate());
                new OperationsTopic(config).write(MARK, Map.of(ownership.slot(), former.namespace()));
            }
            changes.addAll(adoption.run(former, progress));
        }
        if (position.isPresent()) {
            RecoveryRequest request = new RecoveryRequest(
                    RecoveryRequest.RecoveryMode.ACCEPT_GAP,
                    false,
                    Optional.empty(),
                    new OperatorOptions().by,
                    "a copy was adopted");
            new EngineOperations(TopicDefaults.fitted(config)).recover(request, Clock.systemUTC(), progress);
            changes.add("replaced the position of the database that had this namespace before");
        }
        return changes;
    }

    private void requireCopy(CopyAdoption adoption, Ownership former) throws SQLException {
        adoption.requireCopy(former);
        if (former.namespace().equals(ownership.namespace())) {
            refuseTopicsOf(former);
        } else {
            requireSeparateFrom(adoption, former);
        }
    }

    /** Checks a copy against an original in another namespace. */
    private void requireSeparateFrom(CopyAdoption adoption, Ownership original) throws SQLException {
        refuseDestinationsOf(original);
        if (!adoption.isBeside(original)) {
            refuseSuccessorOf(original);
        }
    }

    private boolean isMarked() {
        try {
            return new OperationsTopic(config).read(MARK).containsKey(ownership.slot());
        } catch (UnknownTopicOrPartitionException nothingHasRun) {
            return false;
        }
    }

    private static boolean hasNewPublication(CopyAdoption adoption, String position) throws SQLException {
        try {
            String id = PositionJson.parse(position).text(PositionJson.Field.PUBLICATION_ID);
            return !id.isEmpty() && !adoption.hasPublication(id);
        } catch (IllegalArgumentException damaged) {
            return false;
        }
    }

    /** A route may name a topic outside the namespace, which a new namespace does not change. */
    private void refuseDestinationsOf(Ownership former) {
        String operations = new Topics(new Namespace(former.namespace())).operations();
        Set<String> used;
        try {
            used = new OperationsTopic(config.kafka(), operations)
                    .read(RecordedDestinations.PREFIX)
                    .keySet();
        } catch (UnknownTopicOrPartitionException | TopicAuthorizationException separated) {
            return; // The original is on another cluster, or behind ACLs.
        }
        List<String> shared = config.router().routes().rules().stream()
                .flatMap(rule -> Stream.concat(rule.topic().stream(), rule.legacyTopic().stream()))
                .flatMap(template -> used.stream().filter(new TopicTemplate(template)::mayName))
                .distinct()
                .sorted()
                .toList();
        if (!shared.isEmpty()) {
            throw new StartRefused(
                    "the copy's routes lead to topics of the original: %s. Fix: give them other topics in router.routes"
                            .formatted(String.join(", ", shared)));
        }
    }

    /** This database lacks the original's slot, so a position that still moves proves that another one does the work. */
    private void refuseSuccessorOf(Ownership former) {
        try {
            if (new RivalEngineCheck(config)
                    .isAbandoned(new Topics(new Namespace(former.namespace())), former.slot())) {
                throw new StartRefused(
                        ("no engine of namespace %s is running, so this database may be its successor, and the only one with"
                                        + " its unfinished work. Fix: if it is a copy, start the original's engine and adopt it again."
                                        + " If it replaces the original, keep that namespace and run tailrace engine check")
                                .formatted(former.namespace()));
            }
        } catch (TopicAuthorizationException separated) {
            // The original is behind ACLs, which its successor's principal would pass.
        }
    }

    /** Another source name is not enough, because all sources of a namespace share its destinations. */
    private void refuseTopicsOf(Ownership former) {
        if (NewestPosition.read(config, former.slot()).isPresent()
                && !former.namespace()
                        .equals(new OperationsTopic(config).read(MARK).get(former.slot()))) {
            throw new StartRefused(
                    ("namespace %s is that of the original, and this Kafka cluster has its position, so the copy would"
                                    + " publish to the original's consumers. Fix: configure another namespace for the copy")
                            .formatted(former.namespace()));
        }
    }
}
