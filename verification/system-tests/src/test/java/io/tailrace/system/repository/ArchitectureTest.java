package io.tailrace.system.repository;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import io.tailrace.contract.config.RouterConfig;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Clock;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Checks the allowed dependencies between modules and packages. */
class ArchitectureTest {

    private static final String ROOT = "io.tailrace.";

    /** Maps each module's package to the modules it may depend on. */
    private static final Map<String, Set<String>> ALLOWED_DEPENDENCIES = Map.ofEntries(
            Map.entry("contract", Set.of()),
            Map.entry("client", Set.of("contract")),
            Map.entry("schema", Set.of("contract")),
            Map.entry("postgres", Set.of("contract")),
            Map.entry("kafka", Set.of("contract")),
            Map.entry("formats", Set.of("contract")),
            Map.entry("engine", Set.of("contract", "schema", "postgres", "kafka")),
            Map.entry("router", Set.of("contract", "kafka")),
            Map.entry("executor", Set.of("contract", "schema", "postgres", "kafka", "client")),
            Map.entry("opentelemetry", Set.of("client")),
            Map.entry("jackson3", Set.of("executor")),
            Map.entry("testing", Set.of("contract", "client", "schema", "executor", "localservers")),
            Map.entry("operations", Set.of("contract", "schema", "postgres", "kafka", "client")),
            Map.entry("console", Set.of("contract", "operations")),
            Map.entry(
                    "runtime",
                    Set.of(
                            "contract",
                            "client",
                            "schema",
                            "postgres",
                            "kafka",
                            "engine",
                            "router",
                            "executor",
                            "operations")),
            Map.entry("connect", Set.of("contract", "kafka", "engine", "runtime")),
            Map.entry(
                    "spring",
                    Set.of(
                            "contract",
                            "client",
                            "schema",
                            "postgres",
                            "executor",
                            "jackson3",
                            "testing",
                            "runtime",
                            "console")),
            Map.entry("migrations", Set.of("contract", "schema")),
            Map.entry("modulith", Set.of("contract", "client", "spring")),
            Map.entry("localservers", Set.of()),
            Map.entry("testkit", Set.of("localservers")),
            Map.entry(
                    "proof",
                    Set.of(
                            "runtime",
                            "contract",
                            "client",
                            "schema",
                            "kafka",
                            "engine",
                            "router",
                            "executor",
                            "operations",
                            "localservers",
                            "cli")),
            Map.entry(
                    "cli",
                    Set.of(
                            "runtime",
                            "contract",
                            "client",
                            "schema",
                            "kafka",
                            "postgres",
                            "engine",
                            "router",
                            "executor",
                            "operations",
                            "console",
                            "opentelemetry",
                            "localservers")));

    /** Packages without I/O, which can be tested in isolation. */
    private static final String[] PURE_PACKAGES = {
        ROOT + "router.decode..",
        ROOT + "router.routing..",
        ROOT + "router.lane..",
        ROOT + "router.state..",
        ROOT + "router.output..",
        ROOT + "kafka.store..",
    };

    private static final JavaClasses CLASSES = ProductClasses.ALL;

    @Test
    void modulesUseOnlyAllowedDependencies() {
        ALLOWED_DEPENDENCIES.forEach((module, allowed) -> {
            List<String> forbidden = ALLOWED_DEPENDENCIES.keySet().stream()
                    .filter(other -> !other.equals(module) && !allowed.contains(other))
                    .map(other -> ROOT + other + "..")
                    .toList();
            noClasses()
                    .that()
                    .resideInAPackage(ROOT + module + "..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(forbidden.toArray(String[]::new))
                    .allowEmptyShould(true)
                    .check(CLASSES);
        });
        assertThat(CLASSES.stream().map(ArchitectureTest::module).distinct()).isSubsetOf(ALLOWED_DEPENDENCIES.keySet());
    }

    /** Each package is a slice, including a module's root package. */
    @Test
    void packagesHaveNoCycles() {
        slices().matching(ROOT + "(**)").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void engineMetricsMethodsReturnVoid() {
        methods()
                .that()
                .areDeclaredInClassesThat(resideInAnyPackage(ROOT + "engine..", ROOT + "postgres.."))
                .and()
                .areDeclaredInClassesThat()
                .haveSimpleNameEndingWith("Metrics")
                .and()
                .areNotPrivate()
                .should()
                .haveRawReturnType(void.class)
                .check(CLASSES);
    }

    @Test
    void contractDependsOnlyOnJdkWithoutJdbc() {
        classes()
                .that()
                .resideInAPackage(ROOT + "contract..")
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage(ROOT + "contract..", "java..", "org.jspecify..")
                        .and(not(resideInAPackage("java.sql.."))))
                .allowEmptyShould(true)
                .check(CLASSES);
    }

    @Test
    void clientDependsOnlyOnContractAndJdk() {
        classes()
                .that()
                .resideInAPackage(ROOT + "client..")
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage(
                        ROOT + "client..", ROOT + "contract..", "java..", "javax.sql..", "org.jspecify.."))
                .allowEmptyShould(true)
                .check(CLASSES);
    }

    @Test
    void purePackagesUseNoKafkaJdbcOrLogging() {
        noClasses()
                .that()
                .resideInAnyPackage(PURE_PACKAGES)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("org.apache.kafka..", "java.sql..", "javax.sql..", "org.slf4j..")
                .allowEmptyShould(true)
                .check(CLASSES);
    }

    @Test
    void onlyTopologyAndBrokerUseKafkaStreams() {
        noClasses()
                .that()
                .resideOutsideOfPackages(ROOT + "router.topology..", ROOT + "router.streams..", ROOT + "kafka..")
                // The gate only pauses and resumes the instance that it is given.
                .and()
                .doNotHaveFullyQualifiedName(ROOT + "router.destination.IntakeGate")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("org.apache.kafka.streams..")
                .check(CLASSES);
    }

    @Test
    void jacksonStaysOutOfSignaturesAndJackson3IsOptional() {
        classes()
                .that()
                .arePublic()
                // Only the formats call each other with trees. The service is the module's one entry.
                .and()
                .resideOutsideOfPackage(ROOT + "formats.*..")
                .should(new JacksonSignatures())
                .check(CLASSES);
        noClasses()
                .that()
                .resideOutsideOfPackages(ROOT + "jackson3..", ROOT + "spring..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("tools.jackson..")
                .check(CLASSES);
    }

    /** An application without contracts has none of these libraries. In the jar, most have a prefix. */
    @Test
    void onlyEachFormatUsesItsLibraries() {
        Map.of(
                        "formats.json", List.of("..com.networknt..", "..com.google.re2j.."),
                        "formats.avro", List.of("..org.apache.avro.."),
                        "formats.proto", List.of("com.google.protobuf..", "..com.squareup.wire.."))
                .forEach((format, libraries) -> noClasses()
                        .that(inMainCode())
                        .and()
                        .resideOutsideOfPackage(ROOT + format + "..")
                        .should()
                        .dependOnClassesThat()
                        .resideInAnyPackage(libraries.toArray(String[]::new))
                        .check(CLASSES));
    }

    /** The proof module is exempt because it runs stock Debezium for comparison. */
    @Test
    void onlyWalReaderUsesDebezium() {
        noClasses()
                .that(inMainCode())
                .and()
                .resideOutsideOfPackages(ROOT + "engine.debezium..", ROOT + "engine.movein..", ROOT + "proof.child..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.debezium..")
                .check(CLASSES);
    }

    /** Other packages may pass a connection along, but may not use statements or result sets. */
    @Test
    void onlyListedPackagesAndClassesExecuteSql() {
        DescribedPredicate<JavaClass> statements = assignableTo(Statement.class)
                .or(assignableTo(ResultSet.class))
                .or(type(DriverManager.class))
                .as("JDBC statements and rows");
        noClasses()
                .that(inMainCode())
                .and()
                .resideOutsideOfPackages(
                        ROOT + "client..",
                        ROOT + "schema..",
                        ROOT + "operations..",
                        ROOT + "postgres..",
                        ROOT + "engine.source..",
                        ROOT + "executor.claim..",
                        ROOT + "executor.connection..",
                        ROOT + "testing..",
                        ROOT + "proof..",
                        ROOT + "cli..")
                // Each of the executor's features keeps its statements in these classes.
                .and()
                .haveNameNotMatching(ROOT
                        + "executor.(inbound.(InboundRecords|InboundStartTable|InboundTable|RereadRecords)|pause.PauseTable"
                        + "|jta.JtaTransactions|limit.PermitTable|schedule.ScheduleTable|scrub.(ScrubTable|WaitingTable)"
                        + "|subscription.EnrollmentLock)(\\$.*)?")
                // A Connection wrapper has to declare these types as return types.
                .and(not(assignableTo(Connection.class)))
                .should()
                .dependOnClassesThat(statements)
                .allowEmptyShould(true)
                .check(CLASSES);
    }

    /** Clocks must be injected, and a shutdown must be able to end every wait. */
    @Test
    void mainCodeNeitherReadsSystemClockNorSleeps() {
        noClasses()
                .that(inMainCode())
                .should()
                .accessTargetWhere(
                        describe("the target reads the system clock or sleeps", ArchitectureTest::readsTimeOrSleeps))
                .allowEmptyShould(true)
                .check(CLASSES);
    }

    /** The routers follow the recorded routes, so no other part may judge by those of its file. */
    @Test
    void partsReadRoutesOnlyThroughTheRecord() {
        noClasses()
                .that(inMainCode())
                // Verbs and the testing kit explain a file, and the proof writes it.
                .and()
                .resideOutsideOfPackages(
                        ROOT + "contract..", ROOT + "runtime..", ROOT + "cli..", ROOT + "testing..", ROOT + "proof..")
                .and()
                .haveNameNotMatching(".*\\.(RouterRules|RecordedRules|UnusedRoutes|UnreadDestinations)")
                .should()
                .callMethod(RouterConfig.class, "routes")
                .orShould()
                .callMethod(RouterConfig.class, "retry")
                .check(CLASSES);
    }

    @Test
    void everyPackageHasNullMarkedPackageInfo() {
        classes()
                .should(new ArchCondition<>("be in a package with a @NullMarked package-info") {
                    @Override
                    public void check(JavaClass type, ConditionEvents events) {
                        boolean marked = type.getPackage().isAnnotatedWith(NullMarked.class);
                        events.add(new SimpleConditionEvent(
                                type, marked, type.getPackageName() + " of " + type.getSimpleName()));
                    }
                })
                .check(CLASSES);
    }

    /** Matches production code, excluding the embedded servers and test fixtures. */
    private static DescribedPredicate<JavaClass> inMainCode() {
        return not(resideInAnyPackage(ROOT + "localservers..", ROOT + "testkit.."))
                .as("main code");
    }

    /** Matches both calls and method references. */
    private static boolean readsTimeOrSleeps(JavaAccess<?> access) {
        if (!(access.getTarget() instanceof CodeUnitAccessTarget target)) {
            return false;
        }
        JavaClass owner = target.getOwner();
        List<JavaClass> parameters = target.getRawParameterTypes();
        return switch (target.getName()) {
            case "currentTimeMillis" -> owner.isEquivalentTo(System.class);
            case "now" ->
                owner.getPackageName().equals("java.time")
                        && parameters.stream().noneMatch(parameter -> parameter.isEquivalentTo(Clock.class));
            case "sleep" -> owner.isAssignableTo(Thread.class) || owner.isEquivalentTo(TimeUnit.class);
            case "<init>" -> owner.isEquivalentTo(Date.class) && parameters.isEmpty();
            default -> false;
        };
    }

    private static String module(JavaClass type) {
        String rest = type.getPackageName().substring(ROOT.length());
        int dot = rest.indexOf('.');
        return dot < 0 ? rest : rest.substring(0, dot);
    }
}
