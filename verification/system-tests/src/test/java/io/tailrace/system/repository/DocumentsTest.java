package io.tailrace.system.repository;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.Problem;
import io.tailrace.contract.config.Surroundings;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.record.Reason;
import io.tailrace.system.fixture.RepositoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the manual's links, names, configuration and Java samples. */
class DocumentsTest {

    private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();
    private static final Pattern LINK = Pattern.compile("]\\((?!https?:)([^)#]*)(?:#([^)]*))?\\)");

    private static final Pattern PAGE = Pattern.compile("\\b(docs/[\\w/-]+\\.md)(?:#([\\w-]+))?");

    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");

    private static final Pattern METRIC = Pattern.compile(
            "\\b(tailrace_(?:engine|router|executor|schedule|upkeep|dead|pending|oldest)_\\w+?)(?:_bucket|_count|_sum)?\\b");

    /** The major and minor version at the start of a line in the table of releases. */
    private static final Pattern RELEASE = Pattern.compile("(?m)^\\| (\\d+\\.\\d+)\\.\\d+");

    private static final Pattern JAVA = Pattern.compile("(?ms)^```java\n(?!// From )(.*?)^```");

    /** A sample that needs a framework names the file from which it is taken. The build of that example compiles it. */
    private static final Pattern EXCERPT = Pattern.compile("(?ms)^```\\w+\n(?://|#) From (\\S+)\n(.*?)^```");

    private static final Pattern YAML = Pattern.compile("(?ms)^```yaml\n(.*?)^```");

    /** Has the variables that a page sets on lines of their own. */
    private record PageEnvironment(String page) implements Surroundings {
        @Override
        public Optional<String> variable(String name) {
            return Pattern.compile("(?m)^" + name + "=(\\S+)$")
                    .matcher(page)
                    .results()
                    .map(line -> line.group(1))
                    .findFirst();
        }

        @Override
        public String file(String path) {
            // Fits a signing secret as well as a password.
            return "whsec_" + "A".repeat(32);
        }

        @Override
        public Contracts contracts(String location) {
            return Contracts.NONE;
        }
    }

    @Test
    void linkTargetsExist() throws IOException {
        for (Path document : documents()) {
            for (MatchResult link : matches(LINK, document)) {
                assertTarget(
                        document, link.group(1).isEmpty() ? document : document.resolveSibling(link.group(1)), link);
            }
        }
    }

    @Test
    void yamlSamplesAreValidConfiguration() throws IOException {
        for (Path document : documents()) {
            for (MatchResult block : matches(YAML, document)) {
                if (block.group(1).startsWith("# application.yml")) {
                    // SpringSamplesTest binds these, in the module that has Spring Boot.
                    continue;
                }
                Map<String, Object> tree = new HashMap<>(Map.of(
                        "namespace", "shop",
                        "source", Map.of("database", "shop", "user", "tailrace"),
                        "kafka", Map.of("bootstrap-servers", "localhost:9092")));
                tree.putAll(new YAMLMapper().readValue(block.group(1), new TypeReference<Map<String, Object>>() {}));
                if (tree.containsKey("sources")) {
                    tree.remove("source");
                }

                List<Problem> problems = ConfigReader.read(
                                tree, Map.of(), new PageEnvironment(Files.readString(document)))
                        .match(_ -> List.of(), found -> found);

                assertThat(problems).as("configuration in %s", document).isEmpty();
            }
        }
    }

    @Test
    void javaSamplesCompile(@TempDir Path directory) throws IOException {
        int samples = 0;
        // One file manager, because each would open all jars of the class path again.
        try (StandardJavaFileManager files = COMPILER.getStandardFileManager(null, null, null)) {
            for (Path document : documents()) {
                Path ofPage = Files.createTempDirectory(directory, "page");
                for (MatchResult block : matches(JAVA, document)) {
                    assertThat(compileErrors(block.group(1), ofPage, files))
                            .as("sample in %s", document)
                            .isEmpty();
                    samples++;
                }
            }
        }
        assertThat(samples).isPositive();
    }

    @Test
    void excerptsMatchTheirFiles() throws IOException {
        int excerpts = 0;
        for (Path document : documents()) {
            for (MatchResult block : matches(EXCERPT, document)) {
                assertThat(strippedLines(Files.readString(RepositoryFiles.path(block.group(1)))))
                        .as("%s in %s", block.group(1), document)
                        .containsSubsequence(strippedLines(block.group(2)));
                excerpts++;
            }
        }
        assertThat(excerpts).isPositive();
    }

    @Test
    void everyPageIsLinked() throws IOException {
        Set<Path> linked = new HashSet<>();
        for (Path document : documents()) {
            matches(LINK, document)
                    .forEach(link ->
                            linked.add(document.resolveSibling(link.group(1)).normalize()));
        }
        assertThat(linked).containsAll(RepositoryFiles.find("docs", ".*\\.md"));
    }

    @Test
    void codeRefersToExistingPagesByPath() throws IOException {
        for (Path file : RepositoryFiles.find("", ".*\\.(java|sql|xml|ya?ml|sh|properties)|tailrace|run|Dockerfile")) {
            String text = Files.readString(file);
            if (text.contains("docs/")) {
                for (MatchResult page : matches(PAGE, file)) {
                    assertTarget(file, RepositoryFiles.path(page.group(1)), page);
                }
            }
        }
    }

    @Test
    void pagesAndAlertsNameExistingMetrics() throws IOException {
        String reference = Files.readString(RepositoryFiles.path("docs/reference/metrics.md"));
        assertThat(RepositoryFiles.yaml("deploy/alerts.yml").findValuesAsText("expr"))
                .isNotEmpty();
        for (Path file : RepositoryFiles.find("", ".*\\.md|alerts(\\.test)?\\.yml|dashboard\\.json")) {
            // The changelog's table of renamed metrics begins each row with the former name.
            String text = Files.readString(file);
            if (file.endsWith("CHANGELOG.md")) {
                text = text.replaceAll("(?m)^\\| `tailrace_\\w+` (?=\\| `tailrace_)", "");
            }
            assertThat(METRIC.matcher(text).results().toList())
                    .map(metric -> "`" + metric.group(1) + "`")
                    .as("metrics in %s", file)
                    .allMatch(reference::contains);
        }
    }

    @Test
    void onlyUpgradePageAndChangelogNameOlderVersions() throws IOException {
        Set<Path> allowed = new HashSet<>();
        allowed.add(RepositoryFiles.path("docs/run/upgrade.md"));
        allowed.add(RepositoryFiles.path("CHANGELOG.md"));
        // It repeats the help, in which the options for upgraded installations name releases.
        allowed.add(RepositoryFiles.path("docs/reference/cli.md"));
        Pattern olderVersion = olderVersion();

        for (Path document : documents()) {
            if (!allowed.contains(document)) {
                assertThat(Files.readAllLines(document))
                        .as("%s names an older version; move the remark to CHANGELOG.md", document)
                        .noneMatch(olderVersion.asPredicate());
            }
        }
    }

    @Test
    void everyDeadLetterReasonIsDocumented() throws IOException {
        String page = Files.readString(RepositoryFiles.path("docs/run/dead-letters.md"));

        assertThat(Arrays.stream(Reason.values()).map(Reason::text))
                .allSatisfy(reason -> assertThat(page).contains("`" + reason + "`"));
    }

    /**
     * Matches each release but the newest, which comes first in the table of releases. A short form such as 0.5 needs a word
     * like "version" before it, because it could also be a number.
     */
    private static Pattern olderVersion() throws IOException {
        List<String> releases = matches(RELEASE, RepositoryFiles.path("docs/run/upgrade.md")).stream()
                .map(release -> Pattern.quote(release.group(1)))
                .distinct()
                .toList();
        assertThat(releases).hasSizeGreaterThan(1);
        String older = "(?:" + String.join("|", releases.subList(1, releases.size())) + ")";
        return Pattern.compile("(?i)(?<![\\d.])" + older + "\\.0(?!\\d)"
                + "|(?:versions?|releases?|Tailrace|older than|before|since) " + older + "(?!\\.?\\d| s\\b)");
    }

    private static void assertTarget(Path from, Path target, MatchResult link) throws IOException {
        assertThat(target).as("%s in %s", link.group(), from).exists();
        if (link.group(2) != null) {
            assertThat(matches(HEADING, target))
                    .map(heading -> heading.group(1)
                            .toLowerCase(Locale.ROOT)
                            .replaceAll("[^\\w -]", "")
                            .replace(' ', '-'))
                    .as("%s in %s", link.group(), from)
                    .contains(link.group(2));
        }
    }

    /**
     * Compiles a sample and returns the errors. A sample is a class, or statements that may use {@code dataSource}. It may
     * use the earlier classes of its page, which are in the directory.
     */
    private static List<String> compileErrors(String sample, Path directory, StandardJavaFileManager files)
            throws IOException {
        Matcher className = Pattern.compile("class (\\w+)").matcher(sample);
        String name = className.find() ? className.group(1) : "Sample";
        Path source = directory.resolve(name + ".java");
        boolean isWholeFile =
                className.reset().find() || sample.lines().anyMatch(line -> line.startsWith("void main("));
        Files.writeString(source, isWholeFile ? sample : asClass(sample));
        DiagnosticCollector<JavaFileObject> found = new DiagnosticCollector<>();
        List<String> options = List.of(
                "-proc:none", "--release", "25", "-sourcepath", directory.toString(), "-d", directory.toString());
        COMPILER.getTask(null, files, found, options, null, files.getJavaFileObjects(source))
                .call();
        return found.getDiagnostics().stream()
                .filter(diagnostic -> diagnostic.getKind() == Diagnostic.Kind.ERROR)
                .map(Object::toString)
                .toList();
    }

    private static String asClass(String statements) {
        String imports =
                statements.lines().filter(line -> line.startsWith("import ")).collect(Collectors.joining("\n"));
        String body =
                statements.lines().filter(line -> !line.startsWith("import ")).collect(Collectors.joining("\n"));
        return imports + "\nclass Sample { void run(javax.sql.DataSource dataSource) throws Exception {\n" + body
                + "\n}}";
    }

    private static List<String> strippedLines(String text) {
        return text.lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
    }

    private static List<Path> documents() throws IOException {
        return RepositoryFiles.find("", ".*\\.md");
    }

    private static List<MatchResult> matches(Pattern pattern, Path document) throws IOException {
        return pattern.matcher(Files.readString(document)).results().toList();
    }
}
