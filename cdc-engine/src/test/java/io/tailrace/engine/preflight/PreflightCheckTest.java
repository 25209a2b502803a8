package io.tailrace.engine.preflight;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.position.WalPosition.ResourceIds;
import io.tailrace.engine.preflight.PreflightCheck.Problem;
import io.tailrace.engine.preflight.SourceState.Owner;
import io.tailrace.engine.preflight.SourceState.Slot;
import io.tailrace.engine.preflight.SourceState.TimelineSwitch;
import io.tailrace.schema.Publication;
import io.tailrace.schema.Publication.Table;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that each preflight refusal states the problem, the gap and the fix. */
class PreflightCheckTest {

    private static final PreflightCheck PREFLIGHT = new PreflightCheck("shop", "db", "slot", "pub", TableNames.DEFAULT);

    private static final Slot SLOT = new Slot("logical", "pgoutput", "db", 0x100, Optional.empty(), "reserved", "");

    private static final Publication PUBLICATION = publication(
            Set.of("insert", "publish_via_partition_root"), List.of(table("outbox"), table("internal_command")));

    private static final Owner OWNER = new Owner("shop", "slot", "pub", Optional.of(0x100L), false, "");

    private static final ResourceIds IDS = new ResourceIds("1", "e1", "c1");

    private static final WalPosition POSITION = new WalPosition("sys", 1, "slot", 1, 0x200, 7, 0x180, 0);

    @Test
    void acceptsFreshlyMigratedSource() {
        assertThat(PREFLIGHT.problems(facts())).isEmpty();
        assertThat(startPosition(new StateBuilder(), Optional.empty()))
                .isEqualTo(
                        Optional.of(WalPosition.initial("sys", 1, "slot", 0x100).withResourceIds(IDS)));
        assertThat(startPosition(new StateBuilder(), Optional.of(POSITION)))
                .as("a position without resource ids")
                .isEqualTo(Optional.of(POSITION.withResourceIds(IDS)));
        assertThat(startPosition(new StateBuilder(), Optional.of(POSITION.withResourceIds(IDS))))
                .isEqualTo(Optional.of(POSITION.withResourceIds(IDS)));
    }

    @Test
    void firstStartHonoursTheRefusalOfAMigration() {
        Owner owner = new Owner("shop", "slot", "pub", Optional.of(0x100L), false, "earlier rows");
        assertThat(refusal(new StateBuilder().owner(owner), Optional.empty())).contains("earlier rows");
    }

    @Test
    void checksServerSettings() {
        assertThat(singleProblem(new StateBuilder().walLevel("replica")))
                .contains("wal_level is replica. Set wal_level = logical");
        assertThat(singleProblem(new StateBuilder().walSenderTimeout(0))).contains("wal_sender_timeout is 0");
        assertThat(PREFLIGHT.problems(new StateBuilder().inRecovery(true).build()))
                .singleElement()
                .satisfies(problem -> assertThat(problem.retriable())
                        .as("a standby may be promoted")
                        .isTrue());
    }

    @Test
    void refusesTablesOfAnotherOwner() {
        assertThat(singleProblem(new StateBuilder().owner(null)))
                .contains("\"tailrace\".\"source\" has no row", "tailrace db migrate");
        assertThat(singleProblem(
                        new StateBuilder().owner(new Owner("other", "slot", "pub", Optional.empty(), true, ""))))
                .contains(
                        "belong to namespace 'other' with slot slot; this engine is namespace 'shop'",
                        "publish every row twice")
                .doesNotContain("Publication");
        assertThat(singleProblem(
                        new StateBuilder().owner(new Owner("shop", "old_slot", "pub", Optional.empty(), true, ""))))
                .contains("with slot old_slot");
        assertThat(singleProblem(
                        new StateBuilder().owner(new Owner("shop", "slot", "old_pub", Optional.empty(), true, ""))))
                .contains("are published by old_pub, this engine reads pub");
    }

    @Test
    void refusesMisconfiguredPublication() {
        assertThat(singleProblem(new StateBuilder().publication(null)))
                .contains(
                        "Publication pub is missing",
                        "CREATE PUBLICATION \"pub\" FOR TABLE \"tailrace\".\"outbox\" (",
                        "Gap: from 0/100 to 0/1000");
        assertThat(singleProblem(new StateBuilder()
                        .publication(publication(Set.of("publish_via_partition_root"), PUBLICATION.tables()))))
                .contains("does not publish INSERT", "ALTER PUBLICATION \"pub\" SET (publish = 'insert')");
        assertThat(singleProblem(new StateBuilder()
                        .publication(publication(
                                Set.of("insert", "update", "publish_via_partition_root"), PUBLICATION.tables()))))
                .contains("publishes more than INSERT");
        assertThat(singleProblem(new StateBuilder().publication(publication(Set.of("insert"), PUBLICATION.tables()))))
                .contains("SET (publish_via_partition_root = true)");
        assertThat(singleProblem(published(table("outbox"))))
                .contains(
                        "does not publish \"tailrace\".\"internal_command\"",
                        "are not captured even after that is corrected",
                        "tailrace engine recover --from-table --dry-run",
                        "Run: ALTER PUBLICATION \"pub\" SET TABLE \"tailrace\".\"outbox\" (");
        assertThat(singleProblem(published(
                        table("outbox"),
                        table("internal_command"),
                        new Table("app", "orders", List.of(), false, "", List.of()))))
                .contains("also publishes app.orders");
        assertThat(singleProblem(published(
                        table("internal_command"), new Table("tailrace", "outbox", List.of(), true, "", List.of()))))
                .contains("filters the rows of \"tailrace\".\"outbox\"");
        assertThat(singleProblem(published(
                        table("internal_command"),
                        new Table("tailrace", "outbox", List.of("id"), false, "", List.of()))))
                .contains("leaves out columns of \"tailrace\".\"outbox\" that are captured: causation_id");
    }

    @Test
    void refusesMissingOrUnusableSlot() {
        assertThat(singleProblem(
                        new StateBuilder().slot(new Slot("physical", "", "", 0, Optional.empty(), "reserved", ""))))
                .contains("is a physical slot of plugin ''");
        assertThat(singleProblem(new StateBuilder()
                        .slot(new Slot("logical", "pgoutput", "db", 0x100, Optional.empty(), "lost", "wal_removed"))))
                .contains(
                        "is invalidated (wal_status lost, wal_removed)",
                        "Rows committed after 0/100 may be missing",
                        "Gap: from 0/100 to 0/1000");
        assertThat(PREFLIGHT.problems(new StateBuilder()
                        .slot(new Slot("logical", "pgoutput", "db", 0x100, Optional.empty(), "unreserved", ""))
                        .build()))
                .as("an unreserved slot is still readable")
                .isEmpty();
        assertThat(refusal(new StateBuilder().slot(null), Optional.of(POSITION)))
                .contains("Slot slot is gone. Rows committed after 0/200 were not captured");
        assertThat(refusal(new StateBuilder().slot(null), Optional.empty()))
                .contains("Slot slot is missing.", "Gap: from 0/100 to 0/1000", "engine recover --accept-gap")
                .doesNotContain("uncaptured rows");
        assertThat(refusal(
                        new StateBuilder()
                                .slot(null)
                                .owner(new Owner("shop", "slot", "pub", Optional.of(0x100L), true, "")),
                        Optional.empty()))
                .contains("is gone, and so is its position");
        assertThat(refusal(new StateBuilder().slot(null).rowsExist(true), Optional.empty()))
                .contains("The tables already contain uncaptured rows");
    }

    @Test
    void advisesHowToPreventSlotInvalidation() {
        Map.of(
                        "idle_timeout", "raise idle_replication_slot_timeout",
                        "wal_level_insufficient", "keep wal_level = logical",
                        "rows_removed", "set hot_standby_feedback = on",
                        "wal_removed", "raise max_slot_wal_keep_size",
                        "", "raise max_slot_wal_keep_size")
                .forEach((reason, advice) -> assertThat(singleProblem(new StateBuilder()
                                .slot(new Slot("logical", "pgoutput", "db", 0x100, Optional.empty(), "lost", reason))))
                        .contains("To prevent this: " + advice));
    }

    @Test
    void storedRefusalAppliesUntilRecovery() {
        WalPosition refused = POSITION.withResourceIds(IDS.withRefusal("it was restored from a backup"));
        assertThat(refusal(new StateBuilder(), Optional.of(refused)))
                .startsWith("it was restored from a backup")
                .contains("no recovery was run since");
        assertThat(startPosition(new StateBuilder(), Optional.of(refused.withResourceIds(IDS))))
                .isPresent();
    }

    @Test
    void refusesPositionThatDoesNotMatchSource() {
        StateBuilder facts = new StateBuilder();
        assertThat(refusal(
                        facts.owner(new Owner("shop", "slot", "pub", Optional.of(0x100L), true, "")), Optional.empty()))
                .contains("The position of slot slot is lost", "confirmed up to 0/100");
        assertThat(refusal(
                        new StateBuilder().owner(new Owner("shop", "slot", "pub", Optional.of(0x80L), false, "")),
                        Optional.empty()))
                .contains(
                        "was advanced before the engine first read it: it was created at 0/80 and is confirmed up to 0/100");
        assertThat(refusal(new StateBuilder(), Optional.of(new WalPosition("old", 1, "slot", 1, 0x200, 0, 0, 0))))
                .contains("another database cluster: its system id is sys, the last position was taken on old");
        assertThat(refusal(
                        new StateBuilder()
                                .slot(new Slot("logical", "pgoutput", "db", 0x300, Optional.empty(), "reserved", "")),
                        Optional.of(POSITION)))
                .contains("Rows committed between 0/200 and 0/300 were not captured");
        assertThat(refusal(new StateBuilder().flushLsn(0x1F8), Optional.of(POSITION)))
                .contains("is 0/200, but the WAL of the database ends at 0/1F8: it was restored from a backup");
    }

    @Test
    void refusesRecreatedPublicationOrTopic() {
        assertThat(refusal(new StateBuilder(), Optional.of(POSITION.withResourceIds(new ResourceIds("0", "e1", "c1")))))
                .contains("Publication pub was dropped and recreated since the last position (0/200)");
        assertThat(refusal(new StateBuilder(), Optional.of(POSITION.withResourceIds(new ResourceIds("1", "e0", "c1")))))
                .contains("Topic shop.raw.events was deleted and recreated", "raises the epoch");
        assertThat(refusal(new StateBuilder(), Optional.of(POSITION.withResourceIds(new ResourceIds("1", "e1", "c0")))))
                .contains("Topic shop.raw.commands was deleted and recreated");
    }

    @Test
    void acceptsPromotedStandbyOnlyWithAllPublishedRows() {
        WalPosition later = POSITION.onTimeline(2).withResourceIds(IDS);
        assertThat(startPosition(new StateBuilder().timeline(2, new TimelineSwitch(1, 0x200)), Optional.of(POSITION)))
                .isEqualTo(Optional.of(later));
        assertThat(refusal(new StateBuilder().timeline(2, new TimelineSwitch(1, 0x1F8)), Optional.of(POSITION)))
                .contains("left timeline 1 at 0/1F8, before the last position in Kafka (0/200)");
        WalPosition heartbeat = WalPosition.initial("sys", 1, "slot", 0x100)
                .atRow(0x100, 7, 0x180, 0)
                .atHeartbeat(0x1C0, 8, 0x1C0, 0);
        assertThat(startPosition(
                        new StateBuilder().timeline(2, new TimelineSwitch(1, 0x1D0)),
                        Optional.of(heartbeat.atCommit(0x200))))
                .as("the standby lacks only a heartbeat")
                .isEqualTo(Optional.of(heartbeat.atCommit(0x1D0).onTimeline(2).withResourceIds(IDS)));
        assertThat(refusal(
                        new StateBuilder().timeline(2, new TimelineSwitch(1, 0x1B8)),
                        Optional.of(heartbeat.atCommit(0x200))))
                .as("the standby may lack the row")
                .contains("left timeline 1 at 0/1B8");
        assertThat(refusal(new StateBuilder().timeline(3, new TimelineSwitch(2, 0x900)), Optional.of(POSITION)))
                .contains("timeline 3, which does not descend from timeline 1");
    }

    private static Table table(String name) {
        return new Table("tailrace", name, List.of(), false, "", List.of());
    }

    private static StateBuilder published(Table... tables) {
        return new StateBuilder()
                .publication(publication(Set.of("insert", "publish_via_partition_root"), List.of(tables)));
    }

    private static SourceState facts() {
        return new StateBuilder().build();
    }

    private static String singleProblem(StateBuilder facts) {
        List<Problem> problems = PREFLIGHT.problems(facts.build());
        assertThat(problems).hasSize(1);
        assertThat(problems.get(0).retriable()).isFalse();
        return problems.get(0).text();
    }

    private static String refusal(StateBuilder facts, Optional<WalPosition> position) {
        return PREFLIGHT
                .assess(facts.build(), position, IDS.rawEvents(), IDS.rawCommands())
                .positionProblems()
                .get(0)
                .text();
    }

    private static Optional<WalPosition> startPosition(StateBuilder facts, Optional<WalPosition> position) {
        PreflightResult result = PREFLIGHT.assess(facts.build(), position, IDS.rawEvents(), IDS.rawCommands());
        assertThat(result.problems()).isEmpty();
        return result.resumePosition();
    }

    private static Publication publication(Set<String> options, List<Table> tables) {
        return new Publication("1", options, tables, "");
    }

    /** Builds a source state that is healthy by default. */
    private static final class StateBuilder {
        private String walLevel = "logical";
        private long walSenderTimeout = 60_000;
        private boolean inRecovery;
        private int timeline = 1;
        private List<TimelineSwitch> history = List.of();
        private long flushLsn = 0x1000;
        private Optional<Slot> slot = Optional.of(SLOT);
        private Optional<Publication> publication = Optional.of(PUBLICATION);
        private Optional<Owner> owner = Optional.of(OWNER);
        private boolean rowsExist;

        StateBuilder walLevel(String value) {
            walLevel = value;
            return this;
        }

        StateBuilder walSenderTimeout(long value) {
            walSenderTimeout = value;
            return this;
        }

        StateBuilder inRecovery(boolean value) {
            inRecovery = value;
            return this;
        }

        StateBuilder timeline(int value, TimelineSwitch... before) {
            timeline = value;
            history = List.of(before);
            return this;
        }

        StateBuilder flushLsn(long value) {
            flushLsn = value;
            return this;
        }

        StateBuilder slot(@org.jspecify.annotations.Nullable Slot value) {
            slot = Optional.ofNullable(value);
            return this;
        }

        StateBuilder publication(@org.jspecify.annotations.Nullable Publication value) {
            publication = Optional.ofNullable(value);
            return this;
        }

        StateBuilder owner(@org.jspecify.annotations.Nullable Owner value) {
            owner = Optional.ofNullable(value);
            return this;
        }

        StateBuilder rowsExist(boolean value) {
            rowsExist = value;
            return this;
        }

        SourceState build() {
            return new SourceState(
                    "sys",
                    timeline,
                    history,
                    flushLsn,
                    inRecovery,
                    walLevel,
                    walSenderTimeout,
                    slot,
                    publication,
                    owner,
                    Optional.of(rowsExist),
                    SourceState.TransactionStatus.COMMITTED,
                    List.of(),
                    new SourceState.ServerRun(0, false));
        }
    }
}
