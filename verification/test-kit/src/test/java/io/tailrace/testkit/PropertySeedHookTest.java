package io.tailrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

class PropertySeedHookTest {

    private static final Pattern MODULE = Pattern.compile("<module>(.+)</module>");

    @Property(tries = 2)
    @AddLifecycleHook(AssertTestSeed.class)
    void propertyRunsWithTheTestSeed(@ForAll long unused) {}

    @Example
    void everyModuleWithPropertiesLoadsTheHook() throws IOException {
        String pom = Files.readString(Repository.path("pom.xml"));
        for (MatchResult match : MODULE.matcher(pom).results().toList()) {
            Path module = Repository.path(match.group(1));
            if (usesJqwik(module.resolve("src/test/java"))) {
                assertThat(Files.readString(module.resolve("pom.xml")))
                        .withFailMessage("%s must depend on test-kit, or its properties get random seeds", module)
                        .contains("<artifactId>test-kit</artifactId>");
            }
        }
    }

    private static boolean usesJqwik(Path sources) throws IOException {
        if (!Files.isDirectory(sources)) {
            return false;
        }
        try (Stream<Path> files = Files.walk(sources)) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".java")).toList()) {
                if (Files.readString(file).contains("\nimport net.jqwik.")) {
                    return true;
                }
            }
        }
        return false;
    }

    static final class AssertTestSeed implements AroundPropertyHook {

        @Override
        public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
            PropertyExecutionResult result = property.execute();
            assertThat(result.seed()).contains(Long.toString(TestSeed.get()));
            return result;
        }
    }
}
