package io.tailrace.system.repository;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClasses;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Checks that Kafka clients are created in one class, so that none lacks a setting that the guarantees depend on. */
class KafkaClientsRuleTest {

    private static final JavaClasses PRODUCT = ProductClasses.ALL.that(resideOutsideOfPackages(
            "io.tailrace.testkit..", "io.tailrace.localservers..", "io.tailrace.proof..", "io.tailrace.benchmarks.."));

    @Test
    void kafkaClientsAreCreatedInOneClass() {
        assertCreatedOnlyIn(
                "io.tailrace.kafka.client.KafkaClients",
                Set.of("KafkaConsumer", "KafkaShareConsumer", "Admin", "AdminClient", "KafkaAdminClient"));
    }

    /** Any other producer could commit a transaction without its last records. */
    @Test
    void everyProducerIsAByteProducer() {
        assertCreatedOnlyIn("io.tailrace.kafka.client.ByteProducer", Set.of("KafkaProducer"));
    }

    @Test
    void kafkaStreamsIsCreatedInOneClass() {
        assertCreatedOnlyIn("io.tailrace.router.streams.RunningTopology", Set.of("KafkaStreams"));
    }

    private static void assertCreatedOnlyIn(String factoryClass, Set<String> types) {
        noClasses()
                .that()
                .haveNameNotMatching(factoryClass + "(\\$.*)?")
                .should()
                .accessTargetWhere(describe(
                        "the target creates one of " + types,
                        (JavaAccess<?> access) ->
                                access.getTargetOwner().getPackageName().startsWith("org.apache.kafka")
                                        && types.contains(
                                                access.getTargetOwner().getSimpleName())
                                        && Set.of("<init>", "create").contains(access.getName())))
                .check(PRODUCT);
    }
}
