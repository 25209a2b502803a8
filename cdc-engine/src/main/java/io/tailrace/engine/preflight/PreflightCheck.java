package io.tailrace.engine.preflight;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.position.WalPosition.ResourceIds;
import io.tailrace.engine.preflight.SourceState.Owner;
import io.tailrace.engine.preflight.SourceState.Slot;
import io.tailrace.postgres.format.Lsn;
import io.tailrace.schema.Publication;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks before an engine starts whether streaming from the database would lose or duplicate rows. Debezium and the
 * server detect few of these cases: {@code START_REPLICATION} reports neither an advanced slot nor a table removed from
 * the publication. Does no I/O; the components are the engine's configured names.
 */
public record PreflightCheck(
        String namespace, String database, String slotName, String publicationName, TableNames tables) {

    private static final String MIGRATE_ADVICE = "Fix: " + StartRefused.MIGRATION_ADVICE;

    /** The kind of gap that remains after a problem is no longer visible. */
    public enum GapKind {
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
     * @param retriable whether the problem may resolve itself, so that the start should be retried
     */
    public record Problem(String text, boolean retriable, GapKind gap) {}

    public static PreflightCheck of(TailraceConfig config) {
        return new PreflightCheck(
                config.namespace().value(),
                config.source().database(),
                config.slot(),
                config.publication(),
                config.source().tables());
    }

    /** Returns the problems that can be found without the position. */
    public List<Problem> problems(SourceState facts) {
        List<Problem> problems = new ArrayList<>(checkPrerequisites(facts));
        if (facts.owner().filter(owner -> !isThisEngine(owner)).isEmpty()) {
            facts.slot().ifPresent(actual -> checkInvalidation(actual, facts, problems));
        }
        return List.copyOf(problems);
    }

    /** Checks the prerequisites of both streaming and recovery: server settings, ownership, publication and slot type. */
    public List<Problem> checkPrerequisites(SourceState facts) {
        List<Problem> problems = new ArrayList<>();
        if (facts.inRecovery()) {
            problems.add(new Problem(
                    "The database is in recovery: it is a standby, or it is still starting", true, GapKind.NONE));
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
        TableRules tableRules = new TableRules(tables, facts.tables());
        Optional<Problem> renamed = tableRules.renamed(facts.publication());
        if (renamed.isPresent()) {
            problems.add(renamed.get());
            return List.copyOf(problems); // Owner and publication only seem to be wrong.
        }
        checkOwner(facts.owner(), problems);
        if (facts.owner().filter(owner -> !isThisEngine(owner)).isPresent()) {
            return List.copyOf(problems); // Publication and slot also belong to the other owner.
        }
        List<Problem> wrongColumns = tableRules.wrongColumns();
        problems.addAll(wrongColumns);
        // Before the migration, a missing publication is not a separate problem. Its repair needs the columns.
        if (wrongColumns.isEmpty()
                && (facts.owner().isPresent() || facts.publication().isPresent())) {
            problems.addAll(publicationRules().problems(facts));
        }
        problems.addAll(tableRules.unloggedPartitions());
        facts.slot().filter(actual -> !isUsable(actual)).ifPresent(actual -> problems.add(incompatibleSlot(actual)));
        return List.copyOf(problems);
    }

    /**
     * Checks the source against the last position in Kafka.
     *
     * @param rawEvents the current id of the raw events topic; empty if it is missing
     * @param rawCommands the same for the raw commands topic
     */
    public PreflightResult assess(SourceState facts, Optional<WalPosition> last, String rawEvents, String rawCommands) {
        ResourceIds current = new ResourceIds(
                facts.publication().map(Publication::id).orElse(""),
                rawEvents,
                rawCommands,
                publicationVersion(facts.publication()),
                "");
        List<Problem> problems = new ArrayList<>();
        WalPosition from;
        if (last.isPresent()) {
            from = WalContinuityCheck.rewindLostHeartbeats(facts, last.get());
            problems.addAll(new WalContinuityCheck(slotName).problems(facts, from));
            checkRecreated(facts, from, current, problems);
        } else {
            long slotLsn = facts.slot().map(Slot::confirmedLsn).orElse(0L);
            from = WalPosition.initial(facts.systemId(), facts.timeline(), slotName, slotLsn);
            checkFirstStart(facts, slotLsn).map(PreflightCheck::refusal).ifPresent(problems::add);
        }
        Optional<WalPosition> next = Optional.empty();
        if (problems.isEmpty()) {
            next = Optional.of(from.onTimeline(facts.timeline())
                    .withResourceIds(current)
                    .withServerStart(facts.server().startMicros()));
            pastPublicationGap(facts, from.resourceIds()).ifPresent(problems::add);
        }
        return new PreflightResult(facts, last, current, problems(facts), problems, next);
    }

    /** Changes whenever the publication is altered; empty if it is missing. */
    public String publicationVersion(Optional<Publication> publication) {
        return publication.map(publicationRules()::version).orElse("");
    }

    /**
     * Whether a running engine has to be checked again, because the server may be skipping rows. A table that only has
     * another name is still streamed.
     *
     * @param version the {@link #publicationVersion} at the engine's start
     */
    public boolean maySkipRows(String version, Optional<Publication> publication, List<CapturedTable> captured) {
        TableRules rules = new TableRules(tables, captured);
        return !rules.unloggedPartitions().isEmpty()
                || (!publicationVersion(publication).equals(version)
                        && rules.renamed(publication).isEmpty());
    }

    private Optional<Problem> pastPublicationGap(SourceState facts, ResourceIds stored) {
        // A gap that is still open has a more exact message.
        if (checkPrerequisites(facts).stream().anyMatch(problem -> problem.gap() == GapKind.PUBLICATION)) {
            return Optional.empty();
        }
        return stored.refusal().isEmpty()
                ? facts.publication()
                        .flatMap(actual -> publicationRules().alteredSince(stored.publicationVersion(), actual))
                : Optional.of(storedRefusal(stored.refusal()));
    }

    /**
     * Returns why an engine without a position cannot start at the slot's LSN. A missing position means a first start
     * only while {@code source.started_at} is null.
     */
    private Optional<String> checkFirstStart(SourceState facts, long slotLsn) {
        if (facts.slot().isEmpty()) {
            return Optional.of(missingSlotMessage(facts));
        }
        if (facts.owner().map(Owner::started).orElse(false)) {
            return Optional.of(
                    "The position of slot %s is lost: rows were captured before, and the positions topic has no record of how far."
                                    .formatted(slotName)
                            + " The slot is confirmed up to %s; later rows may or may not be in the raw topics."
                                    .formatted(Lsn.format(slotLsn))
                            + RecoveryAdvice.forGap(slotLsn, facts.flushLsn())
                            + RecoveryAdvice.alternative("restore the positions topic from a backup"));
        }
        // A migration stores one if the tables had rows before the slot.
        Optional<String> stored = facts.owner().map(Owner::refusal).filter(text -> !text.isEmpty());
        if (stored.isPresent()) {
            return stored;
        }
        return facts.owner()
                .flatMap(Owner::slotCreatedLsn)
                .filter(created -> Lsn.compare(slotLsn, created) > 0)
                .map(created ->
                        "Slot %s was advanced before the engine first read it: it was created at %s and is confirmed up to %s."
                                        .formatted(slotName, Lsn.format(created), Lsn.format(slotLsn))
                                + " Rows committed in between were not captured; they are still in the tables. Stop any other client of this slot."
                                + RecoveryAdvice.forGap(created, slotLsn));
    }

    private void checkOwner(Optional<Owner> owner, List<Problem> problems) {
        if (owner.isEmpty()) {
            problems.add(refusal("%s has no row: the tables are missing or not assigned to a namespace. %s"
                    .formatted(tables.qualified(TableNames.SOURCE), MIGRATE_ADVICE)));
            return;
        }
        Owner actual = owner.get();
        if (!isThisEngine(actual)) {
            problems.add(refusal(
                    ("The tables in schema %s belong to namespace '%s' with slot %s; this engine is namespace '%s' with slot "
                                    + "%s. Two engines of different namespaces or slots on the same tables publish every row twice. %s. Otherwise set "
                                    + "namespace and source.name to the owner's values, or give this application its own schema "
                                    + "(source.tables.schema)")
                            .formatted(
                                    TableNames.quoted(tables.schema()),
                                    actual.namespace(),
                                    actual.slot(),
                                    namespace,
                                    slotName,
                                    StartRefused.COPY_ADVICE)));
        } else if (!actual.publication().equals(publicationName)) {
            problems.add(refusal(
                    "The tables in schema %s are published by %s, this engine reads %s. That name cannot be configured: correct it in %s, then run tailrace engine check"
                            .formatted(
                                    TableNames.quoted(tables.schema()),
                                    actual.publication(),
                                    publicationName,
                                    tables.qualified(TableNames.SOURCE))));
        }
    }

    private boolean isThisEngine(Owner owner) {
        return owner.namespace().equals(namespace) && owner.slot().equals(slotName);
    }

    private boolean isUsable(Slot actual) {
        return actual.type().equals("logical")
                && actual.plugin().equals("pgoutput")
                && actual.database().equals(database);
    }

    private Problem incompatibleSlot(Slot actual) {
        return refusal(
                "Slot %s is a %s slot of plugin '%s' in database '%s'; it must be a logical pgoutput slot in '%s'. Slot names"
                                .formatted(slotName, actual.type(), actual.plugin(), actual.database(), database)
                        + " are server-wide, so this slot may be another application's. " + StartRefused.COPY_ADVICE
                        + ". Only if nothing will read that slot again, run: SELECT"
                        + " pg_drop_replication_slot('%s'), then: tailrace engine recover --from-table"
                                .formatted(slotName));
    }

    /** An {@code unreserved} slot is accepted: it is still readable, and reading it prevents its invalidation. */
    private void checkInvalidation(Slot actual, SourceState facts, List<Problem> problems) {
        boolean lost =
                actual.walStatus().equals("lost") || !actual.invalidation().isEmpty();
        if (isUsable(actual) && lost) {
            problems.add(refusal("Slot %s is invalidated (wal_status %s%s): the server no longer retains its WAL."
                            .formatted(
                                    slotName,
                                    actual.walStatus(),
                                    actual.invalidation().isEmpty() ? "" : ", " + actual.invalidation())
                    + " Rows committed after %s may be missing from the raw topics; they are still in the tables."
                            .formatted(Lsn.format(actual.confirmedLsn()))
                    + RecoveryAdvice.forGap(actual.confirmedLsn(), facts.flushLsn())
                    + "\n  To prevent this: "
                    + preventionAdvice(actual.invalidation())));
        }
    }

    /** Advice for an {@code invalidation_reason}, which is empty before PostgreSQL 17. */
    private static String preventionAdvice(String invalidation) {
        return switch (invalidation) {
            case "idle_timeout" ->
                "raise idle_replication_slot_timeout above the longest time that no engine runs, or set it to 0";
            case "wal_level_insufficient" -> "keep wal_level = logical, on the primary too if this was a standby";
            case "rows_removed" -> "set hot_standby_feedback = on on the standby that the slot is on";
            default -> "raise max_slot_wal_keep_size, and find out why the engine fell behind";
        };
    }

    /** Reports a publication or raw topic that was recreated under the same name. */
    private void checkRecreated(SourceState facts, WalPosition position, ResourceIds current, List<Problem> problems) {
        ResourceIds stored = position.resourceIds();
        if (differ(stored.publication(), current.publication())) {
            problems.add(refusal(
                    ("Publication %s was dropped and recreated since the last position (%s). Rows committed before its "
                                            + "creation cannot be read through it, and PostgreSQL 18 skips them silently.")
                                    .formatted(publicationName, Lsn.format(position.commitLsn()))
                            + RecoveryAdvice.forGap(position.commitLsn(), facts.flushLsn())));
        }
        List<String> topics = new ArrayList<>();
        if (differ(stored.rawEvents(), current.rawEvents())) {
            topics.add(namespace + ".raw.events");
        }
        if (differ(stored.rawCommands(), current.rawCommands())) {
            topics.add(namespace + ".raw.commands");
        }
        for (String topic : topics) {
            problems.add(
                    refusal(
                            ("Topic %s was deleted and recreated since the last position (%s). Its records are lost, including those "
                                                    + "that the router had not read. The gap is in the topic, not in the WAL.")
                                            .formatted(topic, Lsn.format(position.commitLsn()))
                                    + " Recovery raises the epoch, so that new rows sort after old ones."
                                    + RecoveryAdvice.forGap(position.commitLsn(), facts.flushLsn())
                                    + "\n  --from-table publishes every row of the tables that the new topic lacks, also those that were delivered"
                                    + "\n  from the old one; --since repeats fewer, but loses the older rows that the router had not read"));
        }
    }

    private static boolean differ(String stored, String current) {
        return !stored.isEmpty() && !current.isEmpty() && !stored.equals(current);
    }

    private String missingSlotMessage(SourceState facts) {
        long from = facts.owner().flatMap(Owner::slotCreatedLsn).orElse(0L);
        if (facts.owner().map(Owner::started).orElse(false)) {
            return ("Slot %s is gone, and so is its position. Only a comparison of the tables with the raw topics can show "
                                    + "which rows were captured.")
                            .formatted(slotName)
                    + RecoveryAdvice.forGap(from, facts.flushLsn());
        }
        String rows = facts.rowsExist().orElse(true)
                ? " The tables already contain uncaptured rows, which a new slot alone will not see."
                : "";
        return "Slot %s is missing.%s".formatted(slotName, rows) + RecoveryAdvice.forGap(from, facts.flushLsn());
    }

    static Problem storedRefusal(String reason) {
        return refusal(reason
                + "\n  This refusal was recorded, and no recovery was run since. It stays even if its cause is gone.");
    }

    static Problem refusal(String text) {
        return new Problem(text, false, GapKind.NONE);
    }

    private PublicationRules publicationRules() {
        return new PublicationRules(publicationName, tables);
    }
}
