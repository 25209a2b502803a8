package io.tailrace.cli.runtime;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.EventInterceptor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.handler.Upcaster;
import io.tailrace.executor.method.AnnotatedHandlers;
import io.tailrace.executor.webhook.WebhookHandler;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.ServiceConfigurationError;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the command and event handlers from the application's jars.
 *
 * @param handlers the handlers found
 * @param warnings reasons why other handlers may have been missed
 */
public record HandlerJars(Handlers handlers, List<String> warnings) {

    public static final HandlerJars NONE = new HandlerJars(Handlers.none(), List.of());

    private static final Logger LOG = LoggerFactory.getLogger(HandlerJars.class);

    private static final List<Class<?>> SERVICES = List.of(
            CommandHandler.class,
            EventHandler.class,
            AnnotatedHandlers.class,
            CommandInterceptor.class,
            EventInterceptor.class,
            Upcaster.class,
            PayloadCodec.class);

    public static HandlerJars fromClassPath() {
        // A handler may initialize the JVM's HTTP client while it is created.
        WebhookHandler.prepareJvm();
        return load(
                Thread.currentThread().getContextClassLoader(),
                applicationEntries(System.getProperty("java.class.path", "")));
    }

    /**
     * Returns the class path entries outside Tailrace's {@code lib}. Empty in an IDE or a build, where Tailrace's
     * libraries cannot be distinguished from the application's.
     */
    private static List<Path> applicationEntries(String classPath) {
        try {
            Path lib = Path.of(HandlerJars.class
                            .getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .toURI())
                    .getParent();
            if (lib == null || !lib.endsWith("lib")) {
                return List.of();
            }
            List<Path> applicationEntries = new ArrayList<>();
            for (String entry : classPath.split(File.pathSeparator, -1)) {
                // Java does not expand the wildcard of a directory without jars.
                if (!entry.isEmpty()
                        && !entry.endsWith("*")
                        && !lib.toFile()
                                .equals(new File(entry).getCanonicalFile().getParentFile())) {
                    applicationEntries.add(Path.of(entry));
                }
            }
            return applicationEntries;
        } catch (URISyntaxException | IOException e) {
            throw new StartRefused("handlers: the class path cannot be read: " + e);
        }
    }

    /**
     * Loads the declared handlers, and scans the given class path entries for undeclared ones.
     *
     * @throws StartRefused if a declared class cannot be used, or if an entry has a problem and no handler was found
     */
    static HandlerJars load(ClassLoader loader, List<Path> entries) {
        Map<String, URL> declared = readServiceFiles(loader);
        Handlers handlers;
        try {
            handlers = Handlers.discovered(loader);
        } catch (ServiceConfigurationError | LinkageError | RuntimeException error) {
            // A jar's layout or Java version explains more than "Provider not found".
            List<String> problems =
                    new ArrayList<>(inspect(entries, new HandlerJarScanner(loader, declared.keySet(), true)));
            problems.add("handlers: " + describe(error, declared));
            throw new StartRefused(problems);
        }
        boolean hasHandlers = !handlers.names().isEmpty()
                || !handlers.events().subscriptions().isEmpty();
        List<String> problems = inspect(
                entries, new HandlerJarScanner(loader, withSuperclasses(declared.keySet(), loader), hasHandlers));
        if (!hasHandlers && !problems.isEmpty()) {
            throw new StartRefused(problems);
        }
        return new HandlerJars(handlers, problems);
    }

    /** Logs the warnings. If there are any, returns a configuration in which rows without a handler wait. */
    TailraceConfig applyTo(TailraceConfig config) {
        if (warnings.isEmpty()) {
            return config;
        }
        warnings.forEach(warning -> LOG.warn(
                "{}. Until that is corrected and the executor restarted, rows without a handler wait (executor.on-missing-handler is wait)",
                warning));
        ExecutorConfig executor = config.executor();
        return config.with(new ExecutorConfig(
                executor.workers(),
                executor.retry(),
                executor.retryByName(),
                executor.handlerTimeout(),
                ExecutorConfig.MissingHandler.WAIT,
                executor.stopTimeout(),
                executor.switchedOff(),
                executor.externalLease(),
                executor.webhooks(),
                executor.onDeadLetter(),
                executor.missingHandlerTimeout(),
                executor.externalWorkers()));
    }

    private static List<String> inspect(List<Path> entries, HandlerJarScanner inspection) {
        return entries.stream()
                .flatMap(entry -> inspection.scan(entry).stream())
                .map(problem -> "handlers: " + problem)
                .toList();
    }

    private static String describe(Throwable error, Map<String, URL> declared) {
        if (error instanceof NoClassDefFoundError) {
            return "a class that they need is not in $TAILRACE_CLASSPATH: " + error;
        }
        if (error instanceof IllegalArgumentException) {
            return String.valueOf(error.getMessage());
        }
        if (!(error instanceof ServiceConfigurationError)) {
            return "loading them failed: " + error
                    + Arrays.stream(error.getStackTrace())
                            .filter(frame -> frame.getModuleName() == null)
                            .findFirst()
                            .map(frame -> " at " + frame)
                            .orElse("");
        }
        String message = String.valueOf(error.getMessage());
        String location = Arrays.stream(message.split(" ", -1))
                .filter(declared::containsKey)
                .findFirst()
                .map(name -> " (declared in " + declared.get(name) + ")")
                .orElse("");
        return message + (error.getCause() == null ? "" : ": " + error.getCause()) + location
                + ". A service file is UTF-8 without a byte order mark; each line names a public class whose constructor works without arguments";
    }

    /** Maps each entry of the service files, including commented-out entries, to its file. */
    private static Map<String, URL> readServiceFiles(ClassLoader loader) {
        Map<String, URL> declared = new HashMap<>();
        try {
            for (Class<?> service : SERVICES) {
                for (URL file : Collections.list(loader.getResources("META-INF/services/" + service.getName()))) {
                    try (InputStream text = file.openStream()) {
                        for (String name :
                                new String(text.readAllBytes(), StandardCharsets.UTF_8).split("[#\r\n]", -1)) {
                            declared.put(name.strip(), file);
                        }
                    }
                }
            }
        } catch (IOException e) {
            throw new StartRefused("handlers: a file in META-INF/services cannot be read: " + e);
        }
        declared.remove("");
        return declared;
    }

    private static Set<String> withSuperclasses(Set<String> names, ClassLoader loader) {
        Set<String> all = new HashSet<>(names);
        for (String name : names) {
            try {
                for (Class<?> type = loader.loadClass(name); type != null; type = type.getSuperclass()) {
                    all.add(type.getName());
                }
            } catch (ClassNotFoundException | LinkageError _) {
                LOG.debug("A comment in a service file names no class: {}", name);
            }
        }
        return all;
    }
}
