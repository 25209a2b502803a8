package io.tailrace.engine.source;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.source.Position.Ties;
import io.tailrace.engine.source.SourceFacts.Owner;
import io.tailrace.engine.source.SourceFacts.Slot;
import io.tailrace.schema.Publication;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks before an engine starts whether streaming from the database would lose or duplicate rows. Debezium and the
 * server detect few of these cases: {@code START_REPLICATION} reports neither an advanced slot nor a table removed from
 * the publication. Does no I/O; the components are the engine's configured names.
 */
public record Preflight(String namespace, String database, String slotName, String publicationName, TableNames tables) {

    private static final String MIGRATE = "Run: tailrace db migrate";

    /** The kind of gap that remains after a problem is no longer visible. */
    public enum Gap {
        /** No gap, or the problem stays visible until a recovery. */
        NONE,
        /** The publication skipped rows. Stored with the position. */
        PUBLICATION,
        /** This copy of the database lacks WAL that was already read. Stored in that copy. */
        LOG
    }

    /**
     * A reason why the engine cannot start.
     *
     * @param passing whether the problem may resolve itself, so that the start should be retried
     */
    public record Problem(String text, boolean passing, Gap gap) {}

    public static Preflight of(TailraceConfig config) {
        return new Preflight(
                config.namespace().value(),
                config.source().database(),
                config.slot(),
                config.publication(),
                config.source().tables());
    }

    /** Returns the problems that can be found without the position. */
    public List<Problem> problems(SourceFacts facts) {
        List<Problem> problems = new ArrayList<>(ground(facts));
        if (facts.owner().filter(owner -> !isOurs(owner)).isEmpty()) {
            facts.slot().ifPresent(found -> slot(found, facts, problems));
        }
        return List.copyOf(problems);
    }

    /** Checks the prerequisites of both streaming and recovery: server settings, ownership, publication and slot type. */
    public List<Problem> ground(SourceFacts facts) {
        List<Problem> problems = new ArrayList<>();
        if (facts.inRecovery()) {
            problems.add(new Problem(
                    "The database is in recovery: it is a standby, or it is still starting", true, Gap.NONE));
        }
        if (!facts.walLevel().equals("logical")) {
            problems.add(
                    refusal(
                            "wal_level is " + facts.walLevel()
                                    + ". Set wal_level = logical in postgresql.conf and restart the server; on a managed service, tailrace db migrate names the setting"));
        }
        if (facts.walSenderTimeoutMs() <= 0) {
            problems.add(refusal(
                    "wal_sender_timeout is 0: a disconnected client would hold the slot forever. Restore the default: ALTER "
                            + "SYSTEM SET wal_sender_timeout = '60s'; SELECT pg_reload_conf()"));
        }
        owner(facts.owner(), problems);
        if (facts.owner().filter(owner -> !isOurs(owner)).isPresent()) {
            return List.copyOf(problems); // Publication and slot also belong to the other owner.
        }
        // Before the migration, a missing publication is not a separate problem.
        if (facts.owner().isPresent() || facts.publication().isPresent()) {
            problems.addAll(publicationRules().problems(facts));
        }
        facts.slot().filter(found -> !isUsable(found)).ifPresent(found -> problems.add(foreign(found)));
        return List.copyOf(problems);
    }

    /**
     * Checks the source against the last position in Kafka.
     *
     * @param rawEvents the current id of the raw events topic; empty if it is missing
     * @param rawCommands the same for the raw commands topic
     */
    public Assessment assess(SourceFacts facts, Optional<Position> last, String rawEvents, String rawCommands) {
        Ties now = new Ties(
                facts.publication().map(Publication::id).orElse(""),
                rawEvents,
                rawCommands,
                version(facts.publication()),
                "");
        List<Problem> problems = new ArrayList<>();
        Position from;
        if (last.isPresent()) {
            from = LogRules.withoutHeartbeatsOfThePast(facts, last.get());
            problems.addAll(new LogRules(slotName).problems(facts, from));
            remade(facts, from, now, problems);
        } else {
            long begin = facts.slot().map(Slot::confirmedLsn).orElse(0L);
            from = Position.seed(facts.systemId(), facts.timeline(), slotName, begin);
            firstStart(facts, begin).map(Preflight::refusal).ifPresent(problems::add);
        }
        Optional<Position> next = Optional.empty();
        if (problems.isEmpty()) {
            next = Optional.of(from.onTimeline(facts.timeline()).tiedTo(now));
            pastGap(facts, from.ties()).ifPresent(problems::add);
        }
        return new Assessment(facts, last, now, problems(facts), problems, next);
    }

    /** Changes whenever the publication is altered; empty if it is missing. */
    String version(Optional<Publication> publication) {
        return publication.map(publicationRules()::version).orElse("");
    }

    private Optional<Problem> pastGap(SourceFacts facts, Ties then) {
        // A gap that is still open has a more exact message.
        if (publicationRules().problems(facts).stream().anyMatch(problem -> problem.gap() == Gap.PUBLICATION)) {
            return Optional.empty();
        }
        return then.refusal().isEmpty()
                ? facts.publication()
                        .flatMap(found -> publicationRules().alteredSince(then.publicationVersion(), found))
                : Optional.of(remembered(then.refusal()));
    }

    /**
     * Returns why an engine without a position cannot start at the slot's LSN. A missing position means a first start
     * only while {@code source.started_at} is null.
     */
    private Optional<String> firstStart(SourceFacts facts, long begin) {
        if (facts.slot().isEmpty()) {
            return Optional.of(slotMissing(facts));
        }
        if (facts.owner().map(Owner::started).orElse(false)) {
            return Optional.of(
                    "The position of slot %s is lost: rows were captured before, and the positions topic has no record of how far."
                                    .formatted(slotName)
                            + " The slot is confirmed up to %s; later rows may or may not be in the raw topics."
                                    .formatted(Lsn.text(begin))
                            + WayOut.of(begin, facts.flushLsn())
                            + WayOut.or("restore the positions topic from a backup"));
        }
        return facts.owner()
                .flatMap(Owner::slotCreatedLsn)
                .filter(created -> Lsn.compare(begin, created) > 0)
                .map(created ->
                        "Slot %s was advanced before the engine first read it: it was created at %s and is confirmed up to %s."
                                        .formatted(slotName, Lsn.text(created), Lsn.text(begin))
                                + " Rows committed in between were not captured; they are still in the tables. Stop any other client of this slot."
                                + WayOut.of(created, begin));
    }

    private void owner(Optional<Owner> owner, List<Problem> problems) {
        if (owner.isEmpty()) {
            problems.add(refusal("%s has no row: the tables are missing or not assigned to a namespace. %s"
                    .formatted(tables.qualified(TableNames.SOURCE), MIGRATE)));
            return;
        }
        Owner found = owner.get();
        if (!isOurs(found)) {
            problems.add(refusal(
                    ("The tables in schema %s belong to namespace '%s' with slot %s; this engine is namespace '%s' with slot "
                                    + "%s. Two engines of different namespaces or slots on the same tables publish every row twice. Set "
                                    + "namespace and source.name to the owner's values, or give this application its own schema "
                                    + "(source.tables.schema)")
                            .formatted(
                                    TableNames.quoted(tables.schema()),
                                    found.namespace(),
                                    found.slot(),
                                    namespace,
                                    slotName)));
        } else if (!found.publication().equals(publicationName)) {
            problems.add(refusal(
                    "The tables in schema %s are published by %s, this engine reads %s. That name cannot be configured: correct it in %s, then run tailrace engine check"
                            .formatted(
                                    TableNames.quoted(tables.schema()),
                                    found.publication(),
                                    publicationName,
                                    tables.qualified(TableNames.SOURCE))));
        }
    }

    private boolean isOurs(Owner owner) {
        return owner.namespace().equals(namespace) && owner.slot().equals(slotName);
    }

    private boolean isUsable(Slot found) {
        return found.type().equals("logical")
                && found.plugin().equals("pgoutput")
                && found.database().equals(database);
    }

    private Problem foreign(Slot found) {
        return refusal(
                "Slot %s is a %s slot of plugin '%s' in database '%s'; it must be a logical pgoutput slot in '%s'. Slot names"
                                .formatted(slotName, found.type(), found.plugin(), found.database(), database)
                        + " are server-wide, so this slot may be another application's. If it is unused, run: SELECT"
                        + " pg_drop_replication_slot('%s'), then: tailrace engine recover --from-table"
                                .formatted(slotName));
    }

    /** An {@code unreserved} slot is accepted: it is still readable, and reading it prevents its invalidation. */
    private void slot(Slot found, SourceFacts facts, List<Problem> problems) {
        boolean lost = found.walStatus().equals("lost") || !found.invalidation().isEmpty();
        if (isUsable(found) && lost) {
            problems.add(refusal("Slot %s is invalidated (wal_status %s%s): the server no longer retains its WAL."
                            .formatted(
                                    slotName,
                                    found.walStatus(),
                                    found.invalidation().isEmpty() ? "" : ", " + found.invalidation())
                    + " Rows committed after %s may be missing from the raw topics; they are still in the tables."
                            .formatted(Lsn.text(found.confirmedLsn()))
                    + WayOut.of(found.confirmedLsn(), facts.flushLsn())
                    + "\n  To prevent this: "
                    + prevention(found.invalidation())));
        }
    }

    /** Advice for an {@code invalidation_reason}, which is empty before PostgreSQL 17. */
    private static String prevention(String invalidation) {
        return switch (invalidation) {
            case "idle_timeout" ->
                "raise idle_replication_slot_timeout above the longest time that no engine runs, or set it to 0";
            case "wal_level_insufficient" -> "keep wal_level = logical, on the primary too if this was a standby";
            case "rows_removed" -> "set hot_standby_feedback = on on the standby that the slot is on";
            default -> "raise max_slot_wal_keep_size, and find out why the engine fell behind";
        };
    }

    /** Reports a publication or raw topic that was recreated under the same name. */
    private void remade(SourceFacts facts, Position position, Ties now, List<Problem> problems) {
        Ties then = position.ties();
        if (differ(then.publication(), now.publication())) {
            problems.add(refusal(
                    ("Publication %s was dropped and recreated since the last position (%s). Rows committed before its "
                                            + "creation cannot be read through it, and PostgreSQL 18 skips them silently.")
                                    .formatted(publicationName, Lsn.text(position.commitLsn()))
                            + WayOut.of(position.commitLsn(), facts.flushLsn())));
        }
        List<String> topics = new ArrayList<>();
        if (differ(then.rawEvents(), now.rawEvents())) {
            topics.add(namespace + ".raw.events");
        }
        if (differ(then.rawCommands(), now.rawCommands())) {
            topics.add(namespace + ".raw.commands");
        }
        for (String topic : topics) {
            problems.add(refusal(
                    ("Topic %s was deleted and recreated since the last position (%s). Its records are lost, including those "
                                            + "that the router had not read. The gap is in the topic, not in the WAL.")
                                    .formatted(topic, Lsn.text(position.commitLsn()))
                            + " Recovery raises the epoch, so that new rows sort after old ones."
                            + WayOut.of(position.commitLsn(), facts.flushLsn())
                            + "\n  --from-table publishes every row of the tables that the new topic lacks, also those that were delivered"
                            + "\n  from the old one; --since leaves out rows older than an instant"));
        }
    }

    private static boolean differ(String then, String now) {
        return !then.isEmpty() && !now.isEmpty() && !then.equals(now);
    }

    private String slotMissing(SourceFacts facts) {
        long from = facts.owner().flatMap(Owner::slotCreatedLsn).orElse(0L);
        if (facts.owner().map(Owner::started).orElse(false)) {
            return ("Slot %s is gone, and so is its position. Only a comparison of the tables with the raw topics can show "
                                    + "which rows were captured.")
                            .formatted(slotName)
                    + WayOut.of(from, facts.flushLsn());
        }
        String rows = facts.rowsExist().orElse(true)
                ? " The tables already contain uncaptured rows, which a new slot alone will not see."
                : "";
        return "Slot %s is missing.%s".formatted(slotName, rows) + WayOut.of(from, facts.flushLsn());
    }

    static Problem remembered(String reason) {
        return refusal("An earlier start was refused, and no recovery was run since. The reason was: " + reason);
    }

    static Problem refusal(String text) {
        return new Problem(text, false, Gap.NONE);
    }

    private PublicationRules publicationRules() {
        return new PublicationRules(publicationName, tables);
    }
}
