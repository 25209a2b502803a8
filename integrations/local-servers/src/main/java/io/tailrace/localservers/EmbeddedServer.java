package io.tailrace.localservers;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Base class that manages an embedded server's port, data directory, restart and close. A data directory given by the
 * caller outlives {@link #close}; a temporary one is deleted. Thread-safe; stopping and closing work in any state and
 * more than once.
 */
public abstract class EmbeddedServer implements AutoCloseable {

    private static final int MAX_PORT_ATTEMPTS = 5;

    final Path data;
    final Map<String, String> settings;
    int port;

    private final String name;
    private final boolean temporary;
    private final boolean stopOnExit;
    private final Thread exitHook = new Thread(this::close, "tailrace-server-exit");
    private boolean closed;

    EmbeddedServer(String name, String directoryPrefix, Options<?> options) {
        Path given = options.dataDirectory;
        this.name = name;
        this.temporary = given == null;
        this.data = given == null ? Directories.createTemporary(directoryPrefix) : Directories.create(given);
        this.settings = Map.copyOf(options.settings);
        this.port = options.port;
        this.stopOnExit = options.stopOnExit;
    }

    /** The options that all servers' builders have. Not thread-safe. */
    public abstract static class Options<B> {
        final Map<String, String> settings = new LinkedHashMap<>();
        private @Nullable Path dataDirectory;
        private int port;
        private boolean stopOnExit = true;

        abstract B self();

        boolean hasDataDirectory() {
            return dataDirectory != null;
        }

        /** Keeps the data in this directory, which may hold the data of an earlier run. */
        public B dataDirectory(Path directory) {
            this.dataDirectory = directory;
            return self();
        }

        /** The TCP port for clients; 0 takes a free one. */
        public B port(int value) {
            this.port = value;
            return self();
        }

        /** Whether the JVM's exit stops the server. Hooks run concurrently, so a caller with its own hook turns this off. */
        public B stopOnExit(boolean value) {
            this.stopOnExit = value;
            return self();
        }
    }

    /** The port for clients, the same through every restart. */
    public synchronized int port() {
        return port;
    }

    public Path dataDirectory() {
        return data;
    }

    /** Whether the server was started and not stopped since. */
    public abstract boolean isRunning();

    /** Stops gracefully. */
    public abstract void stop();

    /** Starts again after a stop, on the same port and data. */
    public synchronized void start() {
        if (closed) {
            throw new IllegalStateException("This " + name + " is closed; create a new instance on its data directory");
        }
        if (!isRunning()) {
            LocalPorts.requireFree(port, name);
            startServer();
        }
    }

    public synchronized void restart() {
        stop();
        start();
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        stop();
        if (temporary) {
            Directories.delete(data);
        }
        try {
            Runtime.getRuntime().removeShutdownHook(exitHook);
        } catch (IllegalStateException _) {
            // The JVM is already running its hooks.
        }
    }

    abstract void prepareData();

    abstract void startServer();

    /** Starts for the first time. Closes the server if that fails. */
    synchronized void open() {
        try {
            prepareData();
            if (port == 0) {
                startOnFreePort();
            } else {
                start();
            }
        } catch (RuntimeException | Error e) {
            close();
            throw e;
        }
        if (stopOnExit) {
            Runtime.getRuntime().addShutdownHook(exitHook);
        }
    }

    private void startOnFreePort() {
        for (int attempt = 1; ; attempt++) {
            port = LocalPorts.findFree();
            try {
                start();
                return;
            } catch (EmbeddedStartException e) {
                // Retry only if another process took the port between the check and the bind.
                if (attempt == MAX_PORT_ATTEMPTS || !LocalPorts.wasTaken(port, e)) {
                    throw e;
                }
            }
        }
    }
}
