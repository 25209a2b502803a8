package io.tailrace.cli.runtime;

import io.tailrace.contract.StartRefused;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.method.AnnotatedHandlers;
import io.tailrace.executor.method.AnnotatedMethod;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.ProviderNotFoundException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Scans a jar or directory for handlers that {@link java.util.ServiceLoader} would silently miss. Does not initialize
 * classes.
 */
final class HandlerJarScanner {

    private static final String API_PACKAGE_PATH =
            CommandHandler.class.getPackageName().replace('.', '/');
    private static final String ANNOTATIONS_PATH =
            AnnotatedHandlers.class.getPackageName().replace('.', '/');

    /** The major version of a class file minus its Java release. */
    private static final int VERSION_OFFSET = 44;

    private final ClassLoader loader;
    private final Set<String> listed;
    private final boolean hasHandlers;

    /**
     * @param listed class names that need no declaration: declared, commented out, or extended by a declared class
     * @param hasHandlers whether any handler was found; if so, a class whose constructor takes arguments is assumed to
     *     be a delegate
     */
    HandlerJarScanner(ClassLoader loader, Set<String> listed, boolean hasHandlers) {
        this.loader = loader;
        this.listed = listed;
        this.hasHandlers = hasHandlers;
    }

    /** @throws StartRefused if code that uses the handler API needs a newer Java: it would fail at its first command */
    List<String> scan(Path entry) {
        try {
            if (Files.isDirectory(entry)) {
                return scan(entry, entry);
            }
            try (FileSystem jar = FileSystems.newFileSystem(entry)) {
                return scan(entry, jar.getPath("/"));
            }
        } catch (IOException | UncheckedIOException | ProviderNotFoundException e) {
            return List.of(
                    "%s cannot be read as a jar or a directory of classes (%s); check its permissions, or copy it again"
                            .formatted(entry, e));
        }
    }

    private List<String> scan(Path entry, Path root) throws IOException {
        if (Files.exists(root.resolve("BOOT-INF")) || Files.exists(root.resolve("WEB-INF/classes"))) {
            return List.of(
                    entry + " is a Spring Boot or web archive, whose classes Java cannot load from a class path;"
                            + " use the plain jar (*.jar.original or *-plain.jar) with its libraries, or start the executor in the application");
        }
        List<String> files;
        try (Stream<Path> all = Files.walk(root)) {
            files = all.map(file -> root.relativize(file).toString().replace(File.separatorChar, '/'))
                    .sorted()
                    .toList();
        }
        List<String> classes = files.stream()
                .filter(file -> file.endsWith(".class") && !file.contains("-") && !file.startsWith("io/tailrace/"))
                .toList();
        if (!hasHandlers && classes.isEmpty() && files.stream().anyMatch(file -> file.endsWith(".jar"))) {
            return List.of(entry
                    + " contains jars, which Java does not search; list each jar, or its directory followed by /*");
        }
        List<String> problems = new ArrayList<>();
        int tooNew = 0;
        for (String file : classes) {
            byte[] bytes = Files.readAllBytes(root.resolve(file));
            String name = file.substring(0, file.lastIndexOf('.')).replace('/', '.');
            String text = new String(bytes, StandardCharsets.ISO_8859_1);
            boolean usesApi = text.contains(API_PACKAGE_PATH) || text.contains(ANNOTATIONS_PATH);
            int release = bytes.length < 8 ? 0 : ByteBuffer.wrap(bytes).getShort(6) - VERSION_OFFSET;
            int runtimeRelease = Runtime.version().feature();
            if (release > runtimeRelease) {
                String problem =
                        "%s: %s is compiled for Java %d; run Tailrace with that Java, or compile with --release %d"
                                .formatted(entry, name, release, runtimeRelease);
                if (usesApi) {
                    throw new StartRefused("handlers: " + problem);
                }
                // A library may carry a few optional classes for a newer Java.
                if (++tooNew == classes.size()) {
                    problems.add(problem);
                }
            } else if (usesApi && !listed.contains(name)) {
                checkUndeclared(name).ifPresent(problem -> problems.add(entry + ": " + problem));
            }
        }
        return problems;
    }

    private Optional<String> checkUndeclared(String name) {
        try {
            Class<?> type = Class.forName(name, false, loader);
            boolean isProvider = Modifier.isPublic(type.getModifiers())
                    && Arrays.stream(type.getConstructors()).anyMatch(each -> each.getParameterCount() == 0);
            if (Modifier.isAbstract(type.getModifiers()) || (hasHandlers && !isProvider)) {
                return Optional.empty();
            }
            if (!AnnotatedHandlers.class.isAssignableFrom(type)
                    && !AnnotatedMethod.of(type).isEmpty()) {
                return Optional.of(
                        "%s has annotated methods; let it implement AnnotatedHandlers, and add its name to META-INF/services/%s"
                                .formatted(name, AnnotatedHandlers.class.getName()));
            }
            return Stream.of(CommandHandler.class, EventHandler.class, AnnotatedHandlers.class)
                    .filter(service -> service.isAssignableFrom(type))
                    .findFirst()
                    .map(service ->
                            "%s is not declared; %sadd its name to META-INF/services/%s (after a # if it is not meant to run)"
                                    .formatted(
                                            name,
                                            isProvider
                                                    ? ""
                                                    : "make it a public class with a public constructor without parameters, and ",
                                            service.getName()));
        } catch (ClassNotFoundException | LinkageError e) {
            return hasHandlers
                    ? Optional.empty()
                    : Optional.of("%s cannot be loaded (%s); check its path in the jar, and add its libraries"
                            .formatted(name, e));
        }
    }
}
