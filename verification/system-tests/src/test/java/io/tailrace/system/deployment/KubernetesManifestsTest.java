package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.parts.RunningParts;
import io.tailrace.system.fixture.RepositoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that {@code deploy/kubernetes} agrees with the product. The script {@code check} there validates the schemas. */
class KubernetesManifestsTest {

    private static final List<String> PARTS = List.of("engine", "router", "executor");

    private static final Pattern METRIC = Pattern.compile("(tailrace_\\w+?)(?:_sum|_count)?\\{");

    @Test
    void probesAndPrometheusReachTheListener() throws IOException {
        assertThat(config().http().host()).isEqualTo("0.0.0.0");
        for (String part : PARTS) {
            KubernetesWorkload workload = KubernetesWorkload.read(part);
            JsonNode port = workload.container().requiredAt("/ports/0");
            JsonNode annotation = workload.spec().at("/template/metadata/annotations/prometheus.io~1port");

            assertThat(List.of(port.path("containerPort").asInt(), annotation.asInt()))
                    .containsOnly(config().http().port());
            assertThat(workload.container().findValuesAsText("port"))
                    .hasSize(3)
                    .containsOnly(port.path("name").asText());
        }
    }

    @Test
    void onlyReadinessDependsOnServers() throws IOException {
        for (String part : PARTS) {
            JsonNode container = KubernetesWorkload.read(part).container();

            assertThat(container.at("/startupProbe/httpGet/path").asText()).isEqualTo("/health/live");
            assertThat(container.at("/livenessProbe/httpGet/path").asText()).isEqualTo("/health/live");
            assertThat(container.at("/readinessProbe/httpGet/path").asText()).isEqualTo("/health/ready");
        }
    }

    @Test
    void gracePeriodExceedsStopTimeout() throws IOException {
        for (String part : PARTS) {
            assertThat(KubernetesWorkload.read(part).gracePeriod()).isGreaterThan(RunningParts.stopTimeout(config()));
        }
    }

    @Test
    void deploymentsStartNewPodsBeforeStoppingOldOnes() throws IOException {
        for (String part : List.of("engine", "executor")) {
            KubernetesWorkload workload = KubernetesWorkload.read(part);

            assertThat(workload.replicas()).isGreaterThan(1);
            assertThat(workload.spec().at("/strategy/rollingUpdate/maxUnavailable"))
                    .hasToString("0");
        }
    }

    @Test
    void routerKeepsInstanceIdAndState() throws IOException {
        KubernetesWorkload router = KubernetesWorkload.read("router");
        JsonNode mount = KubernetesWorkload.namesake(
                        router.container().path("volumeMounts"), router.spec().at("/volumeClaimTemplates/0/metadata"))
                .orElseThrow();

        assertThat(router.isStateful()).isTrue();
        assertThat(config().router().instanceId()).isEqualTo("POD_NAME");
        assertThat(config().router().stateDirectory().toString())
                .startsWith(mount.path("mountPath").asText() + "/");
    }

    @Test
    void autoscalerStaysWithinPartitionsAndReadsExistingMetrics() throws IOException {
        JsonNode scaler = RepositoryFiles.yaml(KubernetesWorkload.DIRECTORY + "autoscaling/scaled-object.yaml");
        String reference = Files.readString(RepositoryFiles.path("docs/reference/metrics.md"));
        String query = scaler.at("/spec/triggers/0/metadata/query").asText();

        assertThat(scaler.at("/spec/maxReplicaCount").asInt())
                .isBetween(2, config().topics().partitions());
        assertThat(METRIC.matcher(query).results().map(metric -> "`" + metric.group(1) + "`"))
                .isNotEmpty()
                .allMatch(reference::contains);
    }

    /** Reads the configuration with each placeholder replaced by its name. */
    private static TailraceConfig config() throws IOException {
        String text = Files.readString(RepositoryFiles.path(KubernetesWorkload.DIRECTORY + "tailrace.yml"));
        return ConfigFile.read("tailrace.yml", text.replaceAll("\\$\\{([^}]+)}", "$1"));
    }
}
