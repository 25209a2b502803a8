package io.tailrace.system.repository;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.conditions.ArchConditions.be;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.syntax.elements.GivenClassesConjunction;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that each way of reading from Kafka exists once, so that its handling of markers and timeouts is mended once. */
class ReadingRulesTest {

    private static final String ROOT = "io.tailrace.";

    /** A checker that shared the product's code could repeat its mistake. */
    private static final String[] CHECKERS = {
        ROOT + "proof..", ROOT + "benchmarks..", ROOT + "testkit..", ROOT + "localservers.harness.."
    };

    /** {@code verify} must not read with the code that recovers and reconciles, for the same reason. */
    private static final String INDEPENDENT_READER = "operations.verify.WindowReader";

    @Test
    void onlyTheScannerAndGroupMembersPoll() {
        noClassesBut(
                        "kafka.read.TopicScanner",
                        // These only bound the poll of their callers, or adapt its fetches.
                        "kafka.client.KafkaClients",
                        "kafka.client.RestingConsumer",
                        // Members of a consumer group, which poll until they are stopped.
                        "executor.consumer.ExecutorConsumer",
                        "executor.consumer.AssignedPartitions",
                        "executor.scrub.SecretScrubber",
                        "router.topology.GatedConsumer",
                        // Only adapts the fetches of Kafka Streams.
                        "router.topology.StreamsConsumer",
                        // Waits for new dead letters until it is stopped.
                        "router.background.DeadLetterMonitor",
                        // Follows another service's topics until it is stopped, from positions in the database.
                        "executor.inbound.InboundConsumer",
                        INDEPENDENT_READER)
                .should()
                .accessTargetWhere(describe(
                        "the target polls a Kafka consumer",
                        access -> access.getTargetOwner().isAssignableTo("org.apache.kafka.clients.consumer.Consumer")
                                && access.getName().equals("poll")))
                .because("TopicScanner reads ranges of offsets, and RecordFetcher single records")
                .check(ProductClasses.ALL);
    }

    @Test
    void onlyGroupProgressTellsHowFarAGroupHasRead() {
        noClassesBut(
                        "kafka.client.AdminCalls",
                        "kafka.offsets.GroupProgress",
                        // These save, restore or wait for the committed offsets themselves.
                        "kafka.offsets.GroupOffsetInitializer",
                        "kafka.offsets.OffsetCheckpoint",
                        "kafka.offsets.RewoundOffsets",
                        "router.streams.RouterGroupMembership",
                        "operations.inbound.GroupTakeover",
                        // Asks only to learn whether ACLs hide the group.
                        "operations.subscription.SubscriptionCleaner",
                        INDEPENDENT_READER)
                .should()
                .accessTargetWhere(describe(
                        "the target lists the offsets of a group",
                        access -> access.getName().equals("listConsumerGroupOffsets")
                                || isMember(access, "kafka.client.AdminCalls", "committedOffsets")))
                .because("GroupProgress knows which offsets are only transaction markers")
                .check(ProductClasses.ALL);
    }

    @Test
    void onlyLaneViewReadsWaitingRowsFromTheChangelog() {
        noClassesBut("kafka.read.LaneView", "operations.lanes.LaneIndex", "operations.verify.TopicEvidence")
                .and()
                .resideOutsideOfPackages(ROOT + "router..", ROOT + "kafka.store..")
                .should()
                .accessTargetWhere(describe(
                        "the target decodes the key of a waiting row",
                        access -> isMember(access, "kafka.store.LaneKey", "read")
                                || isMember(access, "kafka.store.LaneKey", "placeOf")))
                .because("LaneView and LaneIndex keep the waiting rows that their filters select")
                .check(ProductClasses.ALL);
    }

    @Test
    void readersOfDeadLettersShareOneRuleOfIdentity() {
        DescribedPredicate<JavaClass> readsDeadLetters = describe(
                "name a dead letter topic and read ranges of records",
                type -> type.getAccessesFromSelf().stream()
                                .anyMatch(access -> isMember(access, "contract.name.Topics", "deadLetters"))
                        && dependsOn(type, ".*\\.(KafkaConsumer|TopicScanner|TopicFollower|CompactedTopicReader)"));
        classes()
                .that(readsDeadLetters.and(not(resideInAnyPackage(CHECKERS))))
                .should(be(describe(
                        "users of DeadLetterReader, DeadLetterLog or DeadLetterCounter",
                        (JavaClass type) -> dependsOn(type, ".*\\.DeadLetter(Reader|Log|Counter)"))))
                .because("these follow DeadLetterFold, and a record key alone does not identify a dead letter")
                .check(ProductClasses.ALL);
    }

    private static boolean dependsOn(JavaClass type, String namePattern) {
        return type.getDirectDependenciesFromSelf().stream()
                .anyMatch(each -> each.getTargetClass().getName().matches(namePattern));
    }

    private static boolean isMember(JavaAccess<?> access, String owner, String name) {
        return access.getTargetOwner().getName().equals(ROOT + owner)
                && access.getName().equals(name);
    }

    /** Also leaves out the checkers, and the nested classes of those named. */
    private static GivenClassesConjunction noClassesBut(String... names) {
        Set<String> exempt = Stream.of(names).map(name -> ROOT + name).collect(Collectors.toSet());
        return noClasses()
                .that(describe(
                        "are not one of " + List.of(names),
                        (JavaClass type) -> !exempt.contains(type.getName().split("\\$", 2)[0])))
                .and()
                .resideOutsideOfPackages(CHECKERS);
    }
}
