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
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the size limits of files and constructors in main code. */
class CodeSizeTest {

    /** Files exempt from the limit of 400 lines of code. Give a reason for each. */
    private static final Set<String> LONG_FILES = Set.of(
            // Lists all configuration keys in the order of the reference page.
            "ConfigKeys.java");

    /** Matches only at the start of a line, because a string may contain the signs of a comment. */
    private static final Pattern NOT_CODE = Pattern.compile("(?m)^(package |import | *//).*|^ */\\*(?s:.*?)\\*/");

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
    void mainFilesHaveAtMost400LinesOfCode() throws IOException {
        List<Path> sources = RepositoryFiles.find("", ".*\\.java").stream()
                .filter(file -> file.toString().contains("/src/main/java/"))
                .toList();
        List<String> tooLong = new ArrayList<>();
        for (Path file : sources) {
            long lines = linesOfCode(Files.readString(file));
            if (lines > 400 && !LONG_FILES.contains(String.valueOf(file.getFileName()))) {
                tooLong.add(file + " has " + lines + " lines of code");
            }
        }
        assertThat(sources).isNotEmpty();
        assertThat(tooLong).as("files to split by their jobs").isEmpty();
    }

    @Test
    void importsCommentsAndBlankLinesAreNotCode() {
        assertThat(linesOfCode("""
                package shop;

                import java.util.List;

                /**
                 * A cart.
                 */
                class Cart {
                    // In cents.
                    int imports = price("/*") // Before tax.
                            * 2;
                    /* Empty at first. */ List<String> items;
                }
                """)).isEqualTo(5);
    }

    private static long linesOfCode(String source) {
        return NOT_CODE.matcher(source)
                .replaceAll("")
                .lines()
                .filter(line -> !line.isBlank())
                .count();
    }
}
