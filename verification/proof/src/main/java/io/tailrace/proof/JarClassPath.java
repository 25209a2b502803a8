package io.tailrace.proof;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;

/** Converts this JVM's class path to jars for child JVMs, because class data sharing works only with jars. */
public final class JarClassPath {

    private JarClassPath() {}

    /** Packs each directory of the class path into a jar in {@code directory}, and returns the resulting class path. */
    public static String build(Path directory) {
        List<String> entries = new ArrayList<>();
        try {
            for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
                Path path = Path.of(entry);
                if (entry.isEmpty()) {
                    continue; // An empty entry means the current directory, which is not needed.
                }
                if (Files.isDirectory(path)) {
                    Path jar = directory.resolve("classes-" + entries.size() + ".jar");
                    pack(path, jar);
                    entries.add(jar.toString());
                } else if (Files.exists(path)) {
                    entries.add(entry);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot pack the class path into " + directory, e);
        }
        return String.join(File.pathSeparator, entries);
    }

    private static void pack(Path classes, Path jar) throws IOException {
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar));
                Stream<Path> tree = Files.walk(classes)) {
            out.setLevel(0);
            // The output directory may be inside a class path entry. Do not pack the jars into themselves.
            Path outputDirectory = jar.toAbsolutePath().getParent();
            for (Path file : tree.filter(Files::isRegularFile)
                    .filter(file -> !file.toAbsolutePath().startsWith(outputDirectory))
                    .sorted()
                    .toList()) {
                out.putNextEntry(
                        new JarEntry(classes.relativize(file).toString().replace(File.separatorChar, '/')));
                Files.copy(file, out);
                out.closeEntry();
            }
        }
    }
}
