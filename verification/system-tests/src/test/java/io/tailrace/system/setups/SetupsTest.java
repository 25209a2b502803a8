package io.tailrace.system.setups;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.testkit.guarantees.CommitHistory;
import io.tailrace.testkit.guarantees.CommitHistory.Findings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the workload on the server setups listed in the system property {@code houses}, and prints one result row for
 * each.
 */
@Tag("servers")
class SetupsTest {

    @Test
    @Tag("long")
    void everySetupRunsWorkloadWithDocumentedRights(@TempDir Path data) throws IOException {
        Path logs = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "houses-");
        List<ServerSetup> setups = ServerSetup.select(System.getProperty("houses", "strict"));
        List<String> problems = new ArrayList<>();
        System.out.println(SetupRun.HEADER);
        for (ServerSetup setup : setups) {
            SetupRun run = new SetupRun(setup);
            run.run(Files.createDirectory(logs.resolve(setup.name())), data.resolve(setup.name()));
            System.out.println(run.formatRow());
            run.problems().forEach(problem -> problems.add(setup.name() + ": " + problem));
        }
        assertThat(problems)
                .withFailMessage("%s%nLogs: %s and system-tests-*.log beside it", String.join("\n", problems), logs)
                .isEmpty();
    }

    @Test
    void countsMissingDuplicateAndReorderedRows() {
        Findings found = CommitHistory.ofNumbered(Set.of("a/1", "a/2", "b/1", "b/2"))
                .compare(List.of("a/2", "b/1", "a/1", "b/1", "c/1"));

        assertThat(found.counts()).isEqualTo("4 rows, 1 missing, 2 doubled, 1 out of order");
    }
}
