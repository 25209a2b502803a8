package io.tailrace.system.setups;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.server.policy.CreateTopicPolicy;

/** A broker policy that rejects the topic settings that hosted Kafka clusters reserve for themselves. */
public final class HostedTopicPolicy implements CreateTopicPolicy {
    @Override
    public void validate(RequestMetadata request) {
        for (String setting : List.of("min.insync.replicas", "unclean.leader.election.enable")) {
            if (!request.topic().startsWith("__") && request.configs().containsKey(setting)) {
                throw new PolicyViolationException("Setting " + setting + " is not allowed on this cluster");
            }
        }
    }

    @Override
    public void configure(Map<String, ?> settings) {}

    @Override
    public void close() {}
}
