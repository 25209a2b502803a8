package io.tailrace.system.houses;

import static org.assertj.core.api.Assertions.assertThat;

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
class HousesTest {

    @Test
    @Tag("ci")
    void everySetupRunsWorkloadWithDocumentedRights(@TempDir Path data) throws IOException {
        Path logs = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "houses-");
        List<House> houses = House.select(System.getProperty("houses", "strict"));
        List<String> problems = new ArrayList<>();
        System.out.println(HouseRun.HEADER);
        for (House house : houses) {
            HouseRun run = new HouseRun(house);
            run.run(Files.createDirectory(logs.resolve(house.name())), data.resolve(house.name()));
            System.out.println(run.row());
            run.problems().forEach(problem -> problems.add(house.name() + ": " + problem));
        }
        assertThat(problems)
                .withFailMessage("%s%nLogs: %s and system-tests.log beside it", String.join("\n", problems), logs)
                .isEmpty();
    }

    @Test
    void countsMissingDuplicateAndReorderedRows() {
        assertThat(Tally.of(Set.of("a/1", "a/2", "b/1", "b/2"), List.of("a/2", "b/1", "a/1", "b/1", "c/1")))
                .isEqualTo(new Tally(4, 1, 2, 1));
    }
}
