package io.tailrace.system.repository;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaConstructor;
import io.tailrace.contract.Daemons;
import java.util.Map;
import java.util.Set;
import java.util.Timer;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Keeps running until stopped in one place, so that a fix to shutdown or to failure handling is made once. */
class BackgroundWorkRulesTest {

    /** The classes that may create a thread or an executor, each with the reason why a loop does not fit. */
    private static final Map<String, String> THREAD_OWNERS = Map.ofEntries(
            entry("contract.BackgroundLoop", "is the loop"),
            entry("contract.Daemons", "creates the threads of the others"),
            // Long-lived threads
            entry("engine.CdcEngine", "its supervisor is no daemon, and may be interrupted only in some calls"),
            entry("engine.debezium.WalStream", "Debezium runs its own loop, and closing it may block"),
            entry("executor.queue.KeyedWorkerPool", "runs the workers, and a timer for single delays"),
            entry("runtime.Tailrace", "keeps the JVM alive, so its thread is no daemon"),
            entry("cli.dev.ApplicationStack", "blocks on its input until the application ends"),
            entry("spring.dev.ServersProcess", "blocks on the output of its child"),
            // Timers and queues
            entry("executor.run.HandlerWatchdog", "schedules the timeout and the lease renewals of each run"),
            entry("executor.run.DatabaseMonitor", "schedules probes only during an outage"),
            entry("executor.pause.PauseManager", "still runs the queued polls at shutdown, which write updates"),
            entry("router.destination.DestinationRegistry", "queues writes as changes arrive"),
            entry("operations.ConsoleConnections", "schedules the expiry of each connection"),
            entry("operations.progress.KafkaWatch", "schedules the expiry of each client"),
            // Pools for requests
            entry("console.ConsoleServer", "serves HTTP requests"),
            entry("console.data.Backend", "reads the data that pages ask for"),
            entry("runtime.parts.MonitoringServer", "serves HTTP requests"),
            // Single calls that the caller must not wait for, or not without a limit
            entry("kafka.client.ByteProducer", "a flush has no timeout"),
            entry("kafka.client.ClientOpening", "a client's constructor ignores interrupts"),
            entry("kafka.client.KafkaClients", "an interrupt must not reach a consumer that closes"),
            entry("kafka.client.LoginRetryingProducer", "closing a producer may need the caller's lock"),
            entry("kafka.client.SharedKafka", "a replaced client finishes its calls"),
            entry("kafka.offsets.CheckpointWriter", "limits the time of the last save"),
            entry("router.RulesKeeper", "limits the time of the last write"),
            entry("router.topology.OffsetLookups", "a slow lookup must not hold up the stream thread"),
            entry("kafka.topic.TopicCreator", "the admin client's thread must not block on its own calls"),
            entry("connect.CaptureTask", "Connect polls only after the task's start has returned"),
            entry("engine.StandbyCheck", "the lease may become free while a check blocks"),
            entry("operations.OperatorLog", "limits the time of a write"),
            entry("runtime.parts.RunningParts", "starts the parts together, and limits the time of the shutdown"),
            entry("spring.TailraceLifecycle", "stops while the web server waits for its requests"),
            // Work that ends by itself
            entry("router.OutboxRouter", "completes a start that found Kafka unreachable"),
            entry("operations.replay.job.ReplayJobs", "runs each job to its end"),
            entry("executor.WaitingPayloads", "tries a sample of the waiting commands once"),
            entry("executor.ExecutorPart", "closes the channels in parallel"),
            entry("runtime.parts.MultiSourcePart", "starts and closes the sources in parallel"),
            entry("operations.status.Reading", "runs the independent reads of status side by side"),
            entry("operations.search.TableSearch", "scans the tables in parallel"),
            entry("cli.demo.DemoShop", "writes orders in parallel"),
            // Shutdown hooks, which the JVM takes as threads
            entry("cli.runtime.GracefulShutdown", "stops the parts on a signal"),
            entry("cli.verbs.dlq.DlqReplaysVerb", "leaves its job as interrupted on a signal"));

    /** The classes that may create a latch, each with the event that it stands for. None of them is a stop. */
    private static final Map<String, String> LATCH_OWNERS = Map.of(
            "executor.ChannelWorkers", "the first check of the topics has ended",
            "router.RulesKeeper", "a step has decided on the rules of the file",
            "cli.runtime.GracefulShutdown", "the main thread has closed everything");

    /** These modules drive or disturb the product from outside. */
    private static final Set<String> APPARATUS = Set.of("localservers", "testkit", "proof");

    @Test
    void onlyListedClassesCreateThreads() {
        assertThat(classesThat(BackgroundWorkRulesTest::createsThread))
                .as("classes that create a thread or an executor; use BackgroundLoop, or list the class with a reason")
                .containsExactlyInAnyOrderElementsOf(THREAD_OWNERS.keySet());
    }

    @Test
    void noClassHasItsOwnStopLatch() {
        assertThat(classesThat(access -> constructs(access, CountDownLatch.class)))
                .as("classes that create a latch; use StopSignal for a stop, or list the class with its event")
                .containsExactlyInAnyOrderElementsOf(LATCH_OWNERS.keySet());
    }

    /** Counts a nested class as the class of its file. */
    private static Set<String> classesThat(Predicate<JavaAccess<?>> condition) {
        return ProductClasses.ALL.stream()
                .filter(type -> type.getAccessesFromSelf().stream().anyMatch(condition))
                .map(type -> type.getName().replaceAll("^io\\.tailrace\\.|\\$.*", ""))
                .filter(name -> !APPARATUS.contains(name.substring(0, name.indexOf('.'))))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static boolean createsThread(JavaAccess<?> access) {
        JavaClass owner = access.getTargetOwner();
        return constructs(access, Thread.class)
                || constructs(access, ExecutorService.class)
                || constructs(access, Timer.class)
                || owner.isEquivalentTo(Daemons.class)
                || owner.isEquivalentTo(Executors.class)
                || (owner.isAssignableTo(CompletionStage.class)
                        && access.getName().endsWith("Async"));
    }

    private static boolean constructs(JavaAccess<?> access, Class<?> type) {
        return access.getName().equals(JavaConstructor.CONSTRUCTOR_NAME)
                && access.getTargetOwner().isAssignableTo(type);
    }
}
