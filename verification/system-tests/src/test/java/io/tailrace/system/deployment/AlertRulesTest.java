package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.system.fixture.RepositoryFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that alert rules, their runbooks and their unit tests belong together, and runs promtool. */
class AlertRulesTest {

    @Test
    void everyAlertHasSeveritySummaryAndRunbook() throws IOException {
        for (JsonNode rule : RepositoryFiles.yaml("deploy/alerts.yml").findParents("alert")) {
            String name = rule.get("alert").asText();
            String runbook = rule.at("/annotations/runbook").asText();
            assertThat(rule.at("/labels/severity").asText()).as(name).isIn("critical", "warning");
            assertThat(rule.at("/annotations/summary").asText()).as(name).isNotBlank();
            assertThat(runbook).isEqualTo("runbooks/" + name + ".md");
            assertThat(Files.readAllLines(RepositoryFiles.path("deploy/" + runbook)))
                    .containsSubsequence("# " + name, "## Look", "```sh", "## Fix");
        }
    }

    @Test
    void everyRunbookHasOneAlert() throws IOException {
        try (Stream<Path> pages = Files.list(RepositoryFiles.path("deploy/runbooks"))) {
            assertThat(pages.map(page -> String.valueOf(page.getFileName()).replace(".md", "")))
                    .containsExactlyInAnyOrderElementsOf(alerts());
        }
    }

    @Test
    void everyAlertHasUnitTestInWhichItFiresAndEnds() throws IOException {
        Set<String> ended = new HashSet<>();
        for (JsonNode test : RepositoryFiles.yaml("deploy/alerts.test.yml").path("tests")) {
            Set<String> fired = new HashSet<>();
            for (JsonNode check : test.path("alert_rule_test")) {
                String name = check.get("alertname").asText();
                if (!check.path("exp_alerts").isEmpty()) {
                    fired.add(name);
                } else if (fired.contains(name)) {
                    ended.add(name);
                }
            }
        }
        assertThat(ended).containsExactlyInAnyOrderElementsOf(alerts());
    }

    @Test
    @Tag("ci")
    void prometheusConfigurationLoadsEveryRule() throws Exception {
        assertThat(promtool("check", "config", "deploy/prometheus.yml")).contains(alerts().size() + " rules found");
    }

    @Test
    @Tag("ci")
    void unitTestsPass() throws Exception {
        promtool("test", "rules", "deploy/alerts.test.yml");
    }

    private static List<String> alerts() throws IOException {
        return RepositoryFiles.yaml("deploy/alerts.yml").findValuesAsText("alert");
    }

    private static String promtool(String verb, String object, String file) throws IOException, InterruptedException {
        PrometheusServer.assumeInstalled("promtool");
        Process process = new ProcessBuilder(
                        "promtool", verb, object, RepositoryFiles.path(file).toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).withFailMessage("%s", output).isZero();
        return output;
    }
}
