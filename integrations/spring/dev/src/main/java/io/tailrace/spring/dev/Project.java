package io.tailrace.spring.dev;

import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Tells a developer's run from a packaged application, a test and a build step. */
final class Project {
    private static final List<String> BUILD_FILES = List.of("pom.xml", "build.gradle", "build.gradle.kts");
    private static final List<String> TOOLS = List.of(
            "org.junit.",
            "org.testng.",
            "io.cucumber.",
            "io.kotest.",
            "org.springframework.boot.test.",
            "org.springframework.boot.SpringApplicationAotProcessor");

    private Project() {}

    static boolean isTestOrBuildStep() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> TOOLS.stream().anyMatch(frame.getClassName()::startsWith)));
    }

    /** Asks the system class loader, which sees neither into an executable jar nor DevTools' reloaded classes. */
    static Optional<Path> of(@Nullable Class<?> mainClass) {
        return mainClass == null
                ? Optional.empty()
                : around(ClassLoader.getSystemResource(mainClass.getName().replace('.', '/') + ".class"));
    }

    /** Returns the nearest directory with a build file. Container images have loose classes too, but no such file. */
    static Optional<Path> around(@Nullable URL classFile) {
        if (classFile == null
                || !classFile.getProtocol().equals("file")
                || classFile.getPath().contains("/BOOT-INF/")) {
            return Optional.empty();
        }
        try {
            for (Path path = Path.of(classFile.toURI()); path != null; path = path.getParent()) {
                if (BUILD_FILES.stream().map(path::resolve).anyMatch(Files::exists)) {
                    return Optional.of(path);
                }
            }
            return Optional.empty();
        } catch (URISyntaxException _) {
            return Optional.empty();
        }
    }
}
