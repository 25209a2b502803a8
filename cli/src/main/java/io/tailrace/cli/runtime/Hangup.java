package io.tailrace.cli.runtime;

import io.tailrace.cli.output.Exit;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * SIGHUP: read the configuration again, unless the terminal that the process was started from is closed; then the process ends. A process
 * that does not listen ends at each. By reflection: the class is one that the compiler warns of whoever names it, and a JVM may
 * lack it.
 */
final class Hangup {

    private static final Logger LOG = LoggerFactory.getLogger(Hangup.class);

    private Hangup() {}

    /**
     * Runs this at each SIGHUP from now on, on a thread of its own, as long as the terminal is there or never was.
     *
     * @param heard must be short
     */
    static void listen(Runnable heard) {
        boolean hadTerminal = hasTerminal();
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object listener = Proxy.newProxyInstance(
                    Hangup.class.getClassLoader(), new Class<?>[] {handler}, (proxy, method, arguments) -> {
                        if (method.getDeclaringClass() == Object.class) {
                            return switch (method.getName()) {
                                case "equals" -> proxy == arguments[0];
                                case "hashCode" -> System.identityHashCode(proxy);
                                default -> "SIGHUP";
                            };
                        }
                        if (hadTerminal && !hasTerminal()) {
                            Lifetime.exit(Exit.DONE);
                        }
                        heard.run();
                        return null;
                    });
            Object hangup = signal.getConstructor(String.class).newInstance("HUP");
            signal.getMethod("handle", signal, handler).invoke(null, hangup, listener);
        } catch (ReflectiveOperationException unknown) {
            LOG.debug("No SIGHUP on this machine; the file is looked at all the same", unknown);
        }
    }

    /** The controlling terminal of a process can be opened under this name for as long as it exists. */
    private static boolean hasTerminal() {
        try (InputStream terminal = Files.newInputStream(Path.of("/dev/tty"))) {
            return true;
        } catch (IOException none) {
            return false;
        }
    }
}
