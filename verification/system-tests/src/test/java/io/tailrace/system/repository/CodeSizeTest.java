package io.tailrace.system.repository;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.constructors;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaConstructor;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import io.tailrace.system.fixture.RepositoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Checks the size limits of files and constructors. */
class CodeSizeTest {

    /** Files exempt from the limit of 400 lines. Give a reason for each. */
    private static final Set<String> LONG_FILES = Set.of(
            // Lists all configuration keys in the order of the reference page.
            "ConfigKeys.java");

    @Test
    void constructorsHaveAtMostSevenParameters() {
        constructors()
                .that(describe(
                        "are of plain classes",
                        constructor -> !constructor.getOwner().isRecord()
                                && !constructor.getOwner().isEnum()
                                && !constructor.getModifiers().contains(JavaModifier.SYNTHETIC)))
                .should(new ArchCondition<JavaConstructor>("have at most 7 parameters") {
                    @Override
                    public void check(JavaConstructor constructor, ConditionEvents events) {
                        int count = constructor.getRawParameterTypes().size();
                        events.add(new SimpleConditionEvent(
                                constructor, count <= 7, constructor.getFullName() + " has " + count));
                    }
                })
                .check(ProductClasses.ALL);
    }

    @Test
    void filesHaveAtMost400Lines() throws IOException {
        List<String> tooLong = new ArrayList<>();
        for (Path file : sources()) {
            long lines = Files.readString(file).lines().count();
            if (lines > 400 && !LONG_FILES.contains(String.valueOf(file.getFileName()))) {
                tooLong.add(file + " has " + lines + " lines");
            }
        }
        assertThat(tooLong).as("files of more than 400 lines").isEmpty();
    }

    private static List<Path> sources() throws IOException {
        List<Path> all = RepositoryFiles.find("", ".*\\.java");
        assertThat(all).as("source files").isNotEmpty();
        return all;
    }
}
