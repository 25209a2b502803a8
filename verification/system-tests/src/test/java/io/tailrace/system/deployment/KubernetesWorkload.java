package io.tailrace.system.deployment;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.system.fixture.RepositoryFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** The Job, Deployment or StatefulSet of a file in {@code deploy/kubernetes}, with the kustomization's patches applied. */
record KubernetesWorkload(String name, String kind, JsonNode spec) {

    static final String DIRECTORY = "deploy/kubernetes/";

    /** Reads the first document of {@code <component>.yaml}. */
    static KubernetesWorkload read(String component) throws IOException {
        JsonNode workload = RepositoryFiles.yaml(DIRECTORY + component + ".yaml");
        String kind = workload.required("kind").asText();
        JsonNode spec = workload.required("spec");
        for (JsonNode patch :
                RepositoryFiles.yaml(DIRECTORY + "kustomization.yaml").required("patches")) {
            if (kind.matches(patch.requiredAt("/target/kind").asText())) {
                JsonNode content =
                        RepositoryFiles.yaml(DIRECTORY + patch.required("path").asText());
                merge(spec, content.required("spec"));
            }
        }
        return new KubernetesWorkload(workload.requiredAt("/metadata/name").asText(), kind, spec);
    }

    int replicas() {
        return spec.required("replicas").asInt();
    }

    boolean isStateful() {
        return kind.equals("StatefulSet");
    }

    JsonNode pod() {
        return spec.requiredAt("/template/spec");
    }

    JsonNode container() {
        return pod().requiredAt("/containers/0");
    }

    Duration gracePeriod() {
        return Duration.ofSeconds(
                pod().required("terminationGracePeriodSeconds").asLong());
    }

    /** Finds the element of a list that has the same name as the given one. */
    static Optional<JsonNode> namesake(JsonNode list, JsonNode element) {
        return list.valueStream()
                .filter(each -> each.has("name") && each.path("name").equals(element.path("name")))
                .findFirst();
    }

    /** The part of a strategic merge that these files use: objects merge by key, and lists by name. */
    private static void merge(JsonNode target, JsonNode patch) {
        if (target instanceof ArrayNode list) {
            for (JsonNode element : patch) {
                namesake(list, element).ifPresentOrElse(found -> merge(found, element), () -> list.add(element));
            }
            return;
        }
        for (Map.Entry<String, JsonNode> field : patch.properties()) {
            if (target.path(field.getKey()).isContainerNode()) {
                merge(target.path(field.getKey()), field.getValue());
            } else {
                ((ObjectNode) target).set(field.getKey(), field.getValue());
            }
        }
    }
}
