package io.tailrace.cli.runtime;

import io.tailrace.cli.output.ExitCodes;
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
final class ReloadSignal {

    private static final Logger LOG = LoggerFactory.getLogger(ReloadSignal.class);

    private ReloadSignal() {}

    /**
     * Installs the signal handler.
     *
     * @param onReload runs on a separate thread and must return quickly
     */
    @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
    static void install(Runnable onReload) {
        boolean hadTerminal = hasTerminal();
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object listener = Proxy.newProxyInstance(
                    ReloadSignal.class.getClassLoader(), new Class<?>[] {handler}, (proxy, method, arguments) -> {
                        if (method.getDeclaringClass() == Object.class) {
                            return switch (method.getName()) {
                                case "equals" -> proxy == arguments[0];
                                case "hashCode" -> System.identityHashCode(proxy);
                                default -> "SIGHUP";
                            };
                        }
                        if (hadTerminal && !hasTerminal()) {
                            GracefulShutdown.exit(ExitCodes.OK);
                        }
                        onReload.run();
                        return null;
                    });
            Object hangup = signal.getConstructor(String.class).newInstance("HUP");
            signal.getMethod("handle", signal, handler).invoke(null, hangup, listener);
        } catch (ReflectiveOperationException e) {
            LOG.debug("SIGHUP is not supported on this platform; the configuration file is still polled", e);
        }
    }

    /** {@code /dev/tty} can be opened only while the process has a controlling terminal. */
    private static boolean hasTerminal() {
        try (InputStream terminal = Files.newInputStream(Path.of("/dev/tty"))) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }
}
