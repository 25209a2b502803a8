package io.tailrace.proof.child;

import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.embedded.harness.Wait;
import io.tailrace.engine.publish.BatchWatcher;
import io.tailrace.engine.publish.BatchWatcher.Step;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A child JVM's connection to the crash test that started it, over standard input and output. The child reports its
 * state and steps in lines that start with {@link #MARK}. The parent sends these lines:
 *
 * <ul>
 * <li>{@code stop BEFORE_SEND 3}: block and report when a row or non-empty batch reaches this step for the third time.
 * <li>{@code go}: continue.
 * </ul>
 *
 * <p>The child halts when standard input closes. Thread-safe.
 */
public final class Parent implements BatchWatcher {

    /** Distinguishes reports from the lines that libraries write to standard output. */
    public static final String MARK = "proof: ";

    /** The child is ready for instructions. */
    public static final String UP = "up";

    /** The engine is searching the WAL for its resume position. */
    public static final String SEARCHING = "searching";

    /** The engine has found its position and published its first batch. */
    public static final String FLOWING = "flowing";

    public static final String AT = "at ";
    public static final String STOP = "stop ";
    public static final String GO = "go";

    /** Halts the child. */
    public static final String EXIT = "exit";

    private record Stop(String step, int passages) {}

    private final AtomicReference<@Nullable Stop> stop = new AtomicReference<>();
    private final Semaphore go = new Semaphore(0);
    private final AtomicBoolean flows = new AtomicBoolean();
    private final Consumer<String> others;

    private Parent(Consumer<String> others) {
        this.others = others;
    }

    /** Starts reading standard input. */
    public static Parent listening() {
        return listening(unknown -> System.err.println("Unknown line from the parent: " + unknown));
    }

    /**
     * Starts reading standard input.
     *
     * @param others receives all lines that this class does not handle, in order
     */
    public static Parent listening(Consumer<String> others) {
        Parent parent = new Parent(others);
        Thread ear = new Thread(parent::listen, "proof-parent");
        ear.setDaemon(true);
        ear.start();
        return parent;
    }

    static void tell(String text) {
        System.out.println(MARK + text);
        System.out.flush();
    }

    /** Reports each change of a part's health, under the given name. Halts the JVM when the part fails; never returns. */
    static void reportHealth(Part part, int pollMillis, Function<Health, String> name) {
        String reported = Health.State.NEW.name();
        while (true) {
            Health health = part.health();
            if (health.state() == Health.State.FAILED) {
                System.err.println("The " + part.name() + " failed: " + health.detail());
                Runtime.getRuntime().halt(1);
            }
            if (!name.apply(health).equals(reported)) {
                reported = name.apply(health);
                tell(reported);
            }
            Wait.millis(pollMillis);
        }
    }

    @Override
    public void reached(Step step, int records) {
        if (step == Step.BEFORE_FLUSH && flows.compareAndSet(false, true)) {
            tell(FLOWING);
        }
        if (records == 0) {
            return;
        }
        passes(step);
    }

    /** Blocks the calling thread until {@link #GO}, if the parent requested a stop at this step. */
    public void passes(Enum<?> step) {
        Stop now = stop.get();
        if (now == null || !now.step().equals(step.name())) {
            return;
        }
        if (now.passages() > 1) {
            // The parent sends no new request before the report. Two concurrent calls may count as one.
            stop.compareAndSet(now, new Stop(now.step(), now.passages() - 1));
        } else if (stop.compareAndSet(now, null)) {
            tell(AT + step);
            go.acquireUninterruptibly();
        }
    }

    private void listen() {
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String line = in.readLine(); line != null && !line.equals(EXIT); line = in.readLine()) {
                hear(line);
            }
        } catch (IOException broken) {
            System.err.println("Cannot read from the parent: " + broken);
        } catch (RuntimeException refused) {
            // Halt, or the parent would wait for a report until its timeout.
            refused.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    private void hear(String line) {
        if (line.equals(GO)) {
            go.release();
            return;
        }
        if (!line.startsWith(STOP)) {
            others.accept(line);
            return;
        }
        String[] words = line.substring(STOP.length()).split(" ", 2);
        stop.set(new Stop(words[0], Integer.parseInt(words[1])));
    }
}
