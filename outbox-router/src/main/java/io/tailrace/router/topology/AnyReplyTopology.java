package io.tailrace.router.topology;

import static java.util.function.Function.identity;
import static java.util.stream.Collectors.toMap;

import java.util.Set;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.processor.internals.InternalTopologyBuilder;
import org.apache.kafka.streams.processor.internals.ProcessorTopology;
import org.apache.kafka.streams.processor.internals.SourceNode;
import org.jspecify.annotations.Nullable;

/**
 * A topology whose tasks can read the retry topic of any subscription, whenever that topic was created.
 *
 * <p>Kafka Streams lists the topics that match a source's pattern when it creates a task, and renews that list only for
 * an active task. Promoting a standby task that is older than one of its topics would throw "Topic … is unknown to the
 * topology", and leave the task's stores open and locked. So here a topic that the list lacks belongs to the source
 * with the pattern. The topology must have only one such source, and no global store or repartition topic.
 */
final class AnyReplyTopology extends Topology {

    /** @param replySource the name of the source with the pattern */
    AnyReplyTopology(String replySource) {
        super(new InternalTopologyBuilder() {
            @Override
            public synchronized ProcessorTopology buildSubtopology(int id) {
                return new OfTask(super.buildSubtopology(id), replySource);
            }
        });
    }

    private static final class OfTask extends ProcessorTopology {
        private final @Nullable SourceNode<?, ?> replies;

        OfTask(ProcessorTopology built, String replySource) {
            super(
                    built.processors(),
                    built.sourceTopics().stream().collect(toMap(identity(), built::source)),
                    built.sinkTopics().stream().collect(toMap(identity(), built::sink)),
                    built.stateStores(),
                    built.globalStateStores(),
                    built.storeToChangelogTopic(),
                    Set.of(),
                    built.storeNameToReprocessOnRestore());
            this.replies = built.sources().stream()
                    .filter(source -> source.name().equals(replySource))
                    .findAny()
                    .orElse(null);
        }

        @Override
        public @Nullable SourceNode<?, ?> source(String topic) {
            SourceNode<?, ?> listed = super.source(topic);
            return listed == null ? replies : listed;
        }
    }
}
