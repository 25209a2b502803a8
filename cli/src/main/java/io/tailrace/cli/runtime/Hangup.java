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
 * Handles SIGHUP by reloading the configuration, or by exiting if the process's terminal was closed. Without this
 * handler, every SIGHUP ends the process.
 *
 * <p>Uses reflection, because {@code sun.misc.Signal} causes a compiler warning and a JVM may lack it.
 */
final class Hangup {

    private static final Logger LOG = LoggerFactory.getLogger(Hangup.class);

    private Hangup() {}

    /**
     * Installs the signal handler.
     *
     * @param heard runs on a separate thread and must return quickly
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
            LOG.debug("SIGHUP is not supported on this platform; the configuration file is still polled", unknown);
        }
    }

    /** {@code /dev/tty} can be opened only while the process has a controlling terminal. */
    private static boolean hasTerminal() {
        try (InputStream terminal = Files.newInputStream(Path.of("/dev/tty"))) {
            return true;
        } catch (IOException none) {
            return false;
        }
    }
}
