package io.tailrace.proof.child;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.engine.publish.BatchListener;
import io.tailrace.engine.publish.BatchListener.PublishStep;
import io.tailrace.localservers.harness.Wait;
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
 * state and steps in lines that start with {@link #REPORT_PREFIX}. The parent sends these lines:
 *
 * <ul>
 * <li>{@code stop BEFORE_SEND 3}: block and report when a row or non-empty batch reaches this step for the third time.
 * <li>{@code go}: continue.
 * </ul>
 *
 * <p>The child halts when standard input closes. Thread-safe.
 */
public final class ParentChannel implements BatchListener {

    /** Distinguishes reports from the lines that libraries write to standard output. */
    public static final String REPORT_PREFIX = "proof: ";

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

    private record Breakpoint(String step, int remainingHits) {}

    private final AtomicReference<@Nullable Breakpoint> breakpoint = new AtomicReference<>();
    private final Semaphore go = new Semaphore(0);
    private final AtomicBoolean flowing = new AtomicBoolean();
    private final Consumer<String> lineHandler;

    private ParentChannel(Consumer<String> lineHandler) {
        this.lineHandler = lineHandler;
    }

    /** Starts reading standard input. */
    public static ParentChannel open() {
        return open(unknown -> System.err.println("Unknown line from the parent: " + unknown));
    }

    /**
     * Starts reading standard input.
     *
     * @param lineHandler receives all lines that this class does not handle, in order
     */
    public static ParentChannel open(Consumer<String> lineHandler) {
        ParentChannel parent = new ParentChannel(lineHandler);
        Daemons.start("proof-parent", parent::listen);
        return parent;
    }

    static void report(String text) {
        System.out.println(REPORT_PREFIX + text);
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
                report(reported);
            }
            Wait.millis(pollMillis);
        }
    }

    @Override
    public void onStep(PublishStep step, int records) {
        if (step == PublishStep.BEFORE_FLUSH && flowing.compareAndSet(false, true)) {
            report(FLOWING);
        }
        if (records == 0) {
            return;
        }
        onStep(step);
    }

    /** Blocks the calling thread until {@link #GO}, if the parent requested a stop at this step. */
    public void onStep(Enum<?> step) {
        Breakpoint current = breakpoint.get();
        if (current == null || !current.step().equals(step.name())) {
            return;
        }
        if (current.remainingHits() > 1) {
            // The parent sends no new request before the report. Two concurrent calls may count as one.
            breakpoint.compareAndSet(current, new Breakpoint(current.step(), current.remainingHits() - 1));
        } else if (breakpoint.compareAndSet(current, null)) {
            report(AT + step);
            go.acquireUninterruptibly();
        }
    }

    private void listen() {
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String line = in.readLine(); line != null && !line.equals(EXIT); line = in.readLine()) {
                handleLine(line);
            }
        } catch (IOException e) {
            System.err.println("Cannot read from the parent: " + e);
        } catch (RuntimeException refused) {
            // Halt, or the parent would wait for a report until its timeout.
            refused.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    private void handleLine(String line) {
        if (line.equals(GO)) {
            go.release();
            return;
        }
        if (!line.startsWith(STOP)) {
            lineHandler.accept(line);
            return;
        }
        String[] fields = line.substring(STOP.length()).split(" ", 2);
        breakpoint.set(new Breakpoint(fields[0], Integer.parseInt(fields[1])));
    }
}
