package io.tailrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("servers")
class ChildJvmTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** Prints its settings, then counts forever. Exits with code 7 on SIGTERM. */
    public static final class Counter {
        public static void main(String[] arguments) throws Exception {
            Runtime.getRuntime()
                    .addShutdownHook(new Thread(() -> Runtime.getRuntime().halt(7)));
            System.out.println("ready " + arguments[0] + " " + System.getProperty("colour") + " "
                    + Runtime.getRuntime().maxMemory() / (1 << 20));
            for (int n = 0; ; n++) {
                System.out.println("count " + n);
                Thread.sleep(5);
            }
        }
    }

    @Test
    void passesHeapPropertiesAndArguments() {
        try (ChildJvm child = ChildJvm.of(Counter.class)
                .heap("64m")
                .property("colour", "green")
                .arguments("first")
                .start()) {
            assertThat(child.awaitLine("ready", TIMEOUT)).startsWith("ready first green 6");
            child.terminate();
            assertThat(child.awaitExit(TIMEOUT)).isEqualTo(7);
        }
    }

    /** Prints one line after its first input, and exits. */
    public static final class LastLine {
        public static void main(String[] arguments) throws Exception {
            System.out.println("read " + (char) System.in.read());
        }
    }

    @Test
    void outputIsCompleteAfterTheExit() {
        try (ChildJvm child = ChildJvm.of(LastLine.class).start()) {
            // The lock holds up the thread that collects the lines, as a busy machine does.
            synchronized (child) {
                child.send("x");
                assertThat(child.awaitExit(TIMEOUT)).isZero();
                assertThat(child.output()).contains("read x");
            }
        }
    }

    @Test
    void killSkipsShutdownHooks() {
        ChildJvm child = ChildJvm.of(Counter.class).arguments("x").start();
        child.awaitLine("count", TIMEOUT);
        child.kill();
        assertThat(child.isAlive()).isFalse();
        assertThat(child.awaitExit(TIMEOUT)).isEqualTo(128 + 9);
        assertThatThrownBy(() -> child.awaitLine("never", TIMEOUT))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("ended without a line with \"never\"")
                .hasMessageContaining("count 0");
    }

    @Test
    void pausesAndResumesProcess() throws Exception {
        try (ChildJvm child = ChildJvm.of(Counter.class).arguments("x").start()) {
            child.awaitLine("count 3", TIMEOUT);
            child.pause();
            Awaitility.await().atMost(TIMEOUT).until(() -> state(child).equals("T"));
            int before = child.output().size();
            child.resume();
            child.awaitLine("count " + (before + 5), TIMEOUT);
            child.pause();
        }
    }

    private static String state(ChildJvm child) throws Exception {
        Process ps = new ProcessBuilder("ps", "-o", "state=", "-p", Long.toString(child.pid())).start();
        return new String(ps.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                .strip()
                .substring(0, 1);
    }
}
