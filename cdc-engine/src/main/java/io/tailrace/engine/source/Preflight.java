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
 * Whether streaming from a source would lose or double rows. Pure: facts in, problems out. Debezium and the server report next to
 * none of this: {@code START_REPLICATION} says nothing of a slot that was moved, nor of a table that the publication lost.
 *
 * @param namespace of this engine
 * @param database that it reads
 * @param slotName of this engine
 * @param publicationName of this engine
 * @param tables that must be published
 */
public record Preflight(String namespace, String database, String slotName, String publicationName, TableNames tables) {

    private static final String MIGRATE = "Run: tailrace db migrate";

    /** Where rows may be missing even after a problem is no longer visible. */
    public enum Gap {
        /** Nowhere, or the problem stays visible until a recovery. */
        NONE,
        /** The publication skipped rows. Stored with the position. */
        PUBLICATION,
        /** This copy of the database lacks log that was read. Stored in the copy. */
        LOG
    }

    /**
     * Something that stands in the way.
     *
     * @param passing whether it may pass by itself, so that waiting is right
     * @param gap what it leaves behind
     */
    public record Problem(String text, boolean passing, Gap gap) {}

    /** What the engine of a configuration expects. */
    public static Preflight of(TailraceConfig config) {
        return new Preflight(
                config.namespace().value(),
                config.source().database(),
                config.slot(),
                config.publication(),
                config.source().tables());
    }

    /** What can be said before the position is known. */
    public List<Problem> problems(SourceFacts facts) {
        List<Problem> problems = new ArrayList<>(ground(facts));
        if (facts.owner().filter(owner -> !isOurs(owner)).isEmpty()) {
            facts.slot().ifPresent(found -> slot(found, facts, problems));
        }
        return List.copyOf(problems);
    }

    /** What must be so whatever became of slot and position. */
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
            problems.add(
                    refusal(
                            "wal_sender_timeout is 0: a reader that vanished would hold the slot for ever. "
                                    + "Set it, 60s is the default: ALTER SYSTEM SET wal_sender_timeout = '60s'; SELECT pg_reload_conf()"));
        }
        owner(facts.owner(), problems);
        if (facts.owner().filter(owner -> !isOurs(owner)).isPresent()) {
            return List.copyOf(problems); // Publication and slot are another's, too: nothing to be said of them.
        }
        // Without an owner nothing was migrated, and the migration makes it.
        if (facts.owner().isPresent() || facts.publication().isPresent()) {
            problems.addAll(publicationRules().problems(facts));
        }
        facts.slot().filter(found -> !isUsable(found)).ifPresent(found -> problems.add(foreign(found)));
        return List.copyOf(problems);
    }

    /**
     * Judges the source together with the last position in Kafka.
     *
     * @param rawEvents the current id of that topic; empty if it is missing
     * @param rawCommands the same for commands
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

    /** Why an engine without a position cannot begin where the slot begins. */
    private Optional<String> firstStart(SourceFacts facts, long begin) {
        if (facts.slot().isEmpty()) {
            return Optional.of(slotMissing(facts));
        }
        if (facts.owner().map(Owner::started).orElse(false)) {
            return Optional.of(
                    "The position of slot %s is lost: rows were captured before, and the positions topic has no record of how far."
                                    .formatted(slotName)
                            + " The slot itself is confirmed up to %s; rows after that may be in the raw topics already, or not."
                                    .formatted(Lsn.text(begin))
                            + WayOut.of(begin, facts.flushLsn())
                            + WayOut.or("restore the topic of the positions, if there is a copy of it"));
        }
        return facts.owner()
                .flatMap(Owner::slotCreatedLsn)
                .filter(created -> Lsn.compare(begin, created) > 0)
                .map(created ->
                        "Slot %s was moved before anything was read from it: it was made at %s and is confirmed up to %s."
                                        .formatted(slotName, Lsn.text(created), Lsn.text(begin))
                                + " Rows committed in between were captured by nobody; they are still in the tables. Whoever"
                                + " reads from this slot must stop." + WayOut.of(created, begin));
    }

    private void owner(Optional<Owner> owner, List<Problem> problems) {
        if (owner.isEmpty()) {
            problems.add(refusal("%s has no row: the tables are missing or belong to nobody. %s"
                    .formatted(tables.qualified(TableNames.SOURCE), MIGRATE)));
            return;
        }
        Owner found = owner.get();
        if (!isOurs(found)) {
            problems.add(refusal(
                    ("The tables in schema %s belong to namespace '%s' with slot %s; this engine is namespace '%s' with slot"
                                    + " %s. Two engines of different namespaces or slots on the same tables publish every row twice."
                                    + " Set namespace and source.name as the owner has them, or give this application a schema of its own (source.tables.schema)")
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
                "Slot %s is a %s slot of plugin '%s' in database '%s'; it must be logical, pgoutput, in '%s'. The names of slots"
                                .formatted(slotName, found.type(), found.plugin(), found.database(), database)
                        + " are the server's, and it may be another application's. If nobody needs it: SELECT"
                        + " pg_drop_replication_slot('%s'), then: tailrace engine recover --from-table"
                                .formatted(slotName));
    }

    /** One that is merely {@code unreserved} can still be read, and reading it is what saves it. */
    private void slot(Slot found, SourceFacts facts, List<Problem> problems) {
        boolean lost = found.walStatus().equals("lost") || !found.invalidation().isEmpty();
        if (isUsable(found) && lost) {
            problems.add(refusal("Slot %s is invalidated (wal_status %s%s): the server keeps no log for it any more."
                            .formatted(
                                    slotName,
                                    found.walStatus(),
                                    found.invalidation().isEmpty() ? "" : ", " + found.invalidation())
                    + " Rows committed after %s may be missing from the raw topics; they are still in the tables."
                            .formatted(Lsn.text(found.confirmedLsn()))
                    + WayOut.of(found.confirmedLsn(), facts.flushLsn())
                    + "\n  So that it does not happen again: "
                    + prevention(found.invalidation())));
        }
    }

    /** By {@code invalidation_reason}, which servers before PostgreSQL 17 do not tell. */
    private static String prevention(String invalidation) {
        return switch (invalidation) {
            case "idle_timeout" ->
                "raise idle_replication_slot_timeout above the longest time that no engine runs, or set it to 0";
            case "wal_level_insufficient" -> "keep wal_level = logical, on the primary too if this was a standby";
            case "rows_removed" -> "set hot_standby_feedback = on on the standby that the slot is on";
            default -> "raise max_slot_wal_keep_size, and look at what kept the engine away";
        };
    }

    /** What has the old name and is another thing. */
    private void remade(SourceFacts facts, Position position, Ties now, List<Problem> problems) {
        Ties then = position.ties();
        if (differ(then.publication(), now.publication())) {
            problems.add(refusal(
                    "Publication %s was dropped and made again since the last position (%s): what was committed before it was made cannot be read through it, and some servers pass over such rows without a word."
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
                    "Topic %s was deleted and made again since the last position (%s): the rows that it held are gone, those that the router had not read among them. No gap in the log, but one in the topic."
                                    .formatted(topic, Lsn.text(position.commitLsn()))
                            + " Recovery raises the epoch, so that new rows sort behind old ones."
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
            return "Slot %s is gone, and so is its position: nobody knows how far rows were captured. Only the raw topics and the tables can tell."
                            .formatted(slotName)
                    + WayOut.of(from, facts.flushLsn());
        }
        String rows = facts.rowsExist().orElse(true)
                ? " The tables hold rows already, which nobody captured: a new slot alone will not see them."
                : "";
        return "Slot %s is missing.%s".formatted(slotName, rows) + WayOut.of(from, facts.flushLsn());
    }

    static Problem remembered(String reason) {
        return refusal("An engine was refused here, and no recovery was run since. It said then: " + reason);
    }

    static Problem refusal(String text) {
        return new Problem(text, false, Gap.NONE);
    }

    private PublicationRules publicationRules() {
        return new PublicationRules(publicationName, tables);
    }
}
