package io.tailrace.contract.format;

import io.tailrace.contract.record.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.net.JarURLConnection;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;

/** Reads the schema files of a directory, which is on the disk or on the class path. */
public final class ContractFiles {
    private static final String CLASS_PATH = "classpath:";
    private static final Pattern SCHEMA = Pattern.compile("(?is).*\\.(json|avsc|proto)");

    /** Bounds for a key that names the wrong directory, such as a whole project. */
    private static final int MAX_FILES = 5_000;

    private static final int MAX_MEBIBYTES = 32;

    private final String location;
    private final Map<String, Bytes> files = new TreeMap<>();
    private int remainingBytes = MAX_MEBIBYTES << 20;

    private ContractFiles(String location) {
        this.location = location;
    }

    /** Reads and compiles a directory, which must have at least one contract. */
    public static Contracts load(String location) throws InvalidContractException {
        return compile(read(location));
    }

    /** Like {@link Formats#load}, but reports a missing module as a problem. */
    public static Contracts compile(Map<String, Bytes> files) throws InvalidContractException {
        return ServiceLoader.load(Formats.class, Formats.class.getClassLoader())
                .findFirst()
                .orElseThrow(() -> new InvalidContractException(
                        "contracts need the library io.tailrace:tailrace-formats; add it to the dependencies"))
                .load(files);
    }

    /**
     * Returns the files by their paths within the directory. Links are followed and names that begin with a dot are left
     * out, so that a Kubernetes ConfigMap gives each file once. A file at the top that is no schema is listed without its
     * content, so that a contract with a wrong ending can be refused.
     *
     * @param location a path, or {@code classpath:} and a resource's name; the latter unites all directories of that name
     */
    public static Map<String, Bytes> read(String location) throws InvalidContractException {
        ContractFiles reader = new ContractFiles(location);
        try {
            if (location.startsWith(CLASS_PATH)) {
                reader.readClassPath(location.substring(CLASS_PATH.length()).replaceAll("^/+|/+$", ""));
            } else {
                reader.readDirectory(Path.of(location));
            }
        } catch (IOException | URISyntaxException | InvalidPathException e) {
            throw new InvalidContractException("%s cannot be read (%s: %s)"
                    .formatted(location, e.getClass().getSimpleName(), e.getMessage()));
        }
        return reader.files;
    }

    private void readClassPath(String name) throws IOException, URISyntaxException, InvalidContractException {
        ClassLoader loader = Objects.requireNonNullElse(
                Thread.currentThread().getContextClassLoader(), ContractFiles.class.getClassLoader());
        List<URL> roots = name.isEmpty() ? List.of() : Collections.list(loader.getResources(name + "/"));
        if (roots.isEmpty()) {
            throw new InvalidContractException(location + " is no directory on the class path; classpath:contracts"
                    + " means src/main/resources/contracts in a Maven or Gradle project");
        }
        for (URL root : roots) {
            if (root.getProtocol().equals("jar") && root.openConnection() instanceof JarURLConnection jar) {
                // The class loader may share this file, so it stays open.
                readJar(jar.getJarFile(), jar.getEntryName().replaceFirst("/*$", "/"));
            } else if (root.getProtocol().equals("file")) {
                readDirectory(Path.of(root.toURI()));
            } else {
                throw new InvalidContractException(
                        location + " is neither in a jar nor in a directory; name a directory on the disk instead");
            }
        }
    }

    private void readJar(JarFile jar, String prefix) throws IOException {
        for (JarEntry entry : Collections.list(jar.entries())) {
            if (entry.getName().startsWith(prefix)) {
                String path = entry.getName().substring(prefix.length());
                if (isWanted(path)) {
                    add(path, isSchema(path) ? jar.getInputStream(entry) : InputStream.nullInputStream());
                }
            }
        }
    }

    private void readDirectory(Path root) throws IOException, InvalidContractException {
        if (!Files.isDirectory(root)) {
            throw new InvalidContractException(root.toAbsolutePath() + " is not a directory"
                    + (root.isAbsolute() ? "" : "; a relative path starts from the working directory"));
        }
        Files.walkFileTree(root, Set.of(FileVisitOption.FOLLOW_LINKS), Integer.MAX_VALUE, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                return isHidden(pathOf(directory)) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                // A broken link is opened too, so that a lost contract is an error.
                String path = pathOf(file);
                if (isWanted(path) && !attributes.isOther()) {
                    add(path, isSchema(path) ? Files.newInputStream(file) : InputStream.nullInputStream());
                }
                return FileVisitResult.CONTINUE;
            }

            private String pathOf(Path file) {
                return root.relativize(file)
                        .toString()
                        .replace(root.getFileSystem().getSeparator(), "/");
            }
        });
    }

    /** Of two files with one path, the first counts, as it does for a class loader. */
    private boolean isWanted(String path) {
        boolean isAtTop = !path.isEmpty() && !path.contains("/");
        return (isAtTop || isSchema(path)) && !isHidden(path) && !files.containsKey(path);
    }

    private static boolean isSchema(String path) {
        return SCHEMA.matcher(path).matches();
    }

    private static boolean isHidden(String path) {
        return path.startsWith(".") || path.contains("/.");
    }

    private void add(String path, InputStream content) throws IOException {
        try (content) {
            byte[] bytes = content.readNBytes(remainingBytes + 1);
            remainingBytes -= bytes.length;
            files.put(path, Bytes.of(bytes));
        }
        if (remainingBytes < 0 || files.size() > MAX_FILES) {
            throw new IOException("it has more than %d files or %d MiB; give the contracts a directory of their own"
                    .formatted(MAX_FILES, MAX_MEBIBYTES));
        }
    }
}
