package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.system.fixture.RepositoryFiles;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Executable;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the libraries' bytecode against their oldest supported dependencies, which this module's pom lists. */
@Tag("ci")
@Tag("servers")
class OldestLibrariesTest {

    private static final Pattern CHECKED = Pattern.compile(
            "(org.apache.kafka|io.micrometer|com.fasterxml|com.zaxxer|org.postgresql|org.yaml|org.slf4j)\\..*");
    private static final List<String> MODULES = List.of(
            "core/outbox-client",
            "core/kafka",
            "core/postgres",
            "core/formats",
            "command-executor",
            "operations",
            "integrations/testing",
            "integrations/runtime");
    /** Loaded only with a client that supports it. */
    private static final String OPTIONAL = "io.tailrace.kafka.client.ReloadingCredentials$TokenRetriever";

    @Test
    void everyReferencedClassAndMemberExists() throws IOException, ClassNotFoundException {
        var classes = ourClasses();
        assertThat(classes.contain(OPTIONAL)).isTrue();
        Set<String> missing = new TreeSet<>();
        try (URLClassLoader oldest = oldestLibraries()) {
            for (JavaClass ours : classes) {
                if (ours.getName().equals(OPTIONAL)) {
                    continue;
                }
                for (var dependency : ours.getDirectDependenciesFromSelf()) {
                    String name = dependency.getTargetClass().getName();
                    if (CHECKED.matcher(name).matches() && !contains(oldest, name)) {
                        missing.add(dependency.getDescription());
                    }
                }
                for (var access : ours.getAccessesFromSelf()) {
                    String name = access.getTargetOwner().getName();
                    if (contains(oldest, name) && !has(oldest.loadClass(name), access.getTarget())) {
                        missing.add(access.getDescription());
                    }
                }
            }
        }
        assertThat(missing)
                .as("references that the oldest supported libraries lack")
                .isEmpty();
    }

    /** Kafka has moved exceptions in their hierarchy, and a multi-catch compiles to their common superclass. */
    @Test
    void everyClassPassesTheVerifier() throws IOException, InterruptedException {
        // Test JVMs may run without the verifier.
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xverify:remote",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        "target/oldest-libraries/*" + File.pathSeparator + JavaProcess.CLASS_PATH,
                        OldestLibrariesTest.class.getName())
                .redirectErrorStream(true)
                .start();
        String output = new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(child.waitFor()).as(output).isZero();
    }

    /** Links every class, which reflection does without initializing it. */
    public static void main(String[] arguments) throws IOException, ClassNotFoundException {
        List<String> names = new ArrayList<>();
        for (Path directory : classDirectories()) {
            try (Stream<Path> files = Files.walk(directory)) {
                files.map(file -> directory.relativize(file).toString().replace(File.separatorChar, '.'))
                        .filter(name -> name.endsWith(".class"))
                        .forEach(name -> names.add(name.substring(0, name.lastIndexOf('.'))));
            }
        }
        if (!names.remove(OPTIONAL)) {
            throw new IllegalStateException("The class files lack " + OPTIONAL);
        }
        for (String name : names) {
            var _ = Class.forName(name, false, ClassLoader.getSystemClassLoader())
                    .getDeclaredConstructors();
        }
    }

    private static JavaClasses ourClasses() {
        return new ClassFileImporter().importPaths(classDirectories());
    }

    private static List<Path> classDirectories() {
        return MODULES.stream()
                .map(module -> RepositoryFiles.path(module + "/target/classes"))
                .toList();
    }

    private static URLClassLoader oldestLibraries() throws IOException {
        List<URL> urls = new ArrayList<>();
        try (var jars = Files.newDirectoryStream(Path.of("target/oldest-libraries"))) {
            for (Path jar : jars) {
                urls.add(jar.toUri().toURL());
            }
        }
        return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    private static boolean contains(URLClassLoader jars, String className) {
        return jars.findResource(className.replace('.', '/') + ".class") != null;
    }

    private static boolean has(Class<?> type, AccessTarget target) {
        if (target instanceof AccessTarget.CodeUnitAccessTarget call
                && call.getName().equals("<init>")) {
            return Stream.of(type.getDeclaredConstructors()).anyMatch(each -> sameParameters(each, call));
        }
        boolean declared = target instanceof AccessTarget.CodeUnitAccessTarget call
                ? Stream.of(type.getDeclaredMethods())
                        .anyMatch(each -> each.getName().equals(call.getName())
                                && call.getRawReturnType().isEquivalentTo(each.getReturnType())
                                && sameParameters(each, call))
                : Stream.of(type.getDeclaredFields())
                        .anyMatch(each -> each.getName().equals(target.getName()));
        // An interface also has the methods of Object.
        Class<?> superclass = type.isInterface() ? Object.class : type.getSuperclass();
        return declared
                || Stream.concat(Stream.of(type.getInterfaces()), Stream.ofNullable(superclass))
                        .anyMatch(parent -> has(parent, target));
    }

    private static boolean sameParameters(Executable member, AccessTarget.CodeUnitAccessTarget call) {
        return Stream.of(member.getParameterTypes())
                .map(Class::getName)
                .toList()
                .equals(call.getRawParameterTypes().stream()
                        .map(JavaClass::getName)
                        .toList());
    }
}
