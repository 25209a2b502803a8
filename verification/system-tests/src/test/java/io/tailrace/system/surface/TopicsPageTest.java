package io.tailrace.system.surface;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.Surroundings;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.history.HistoryTopic;
import io.tailrace.kafka.offsets.OffsetJournal;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.operations.topics.DeadLetterMove;
import io.tailrace.router.topology.RouterTopology;
import io.tailrace.testkit.ReferencePage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares {@code docs/reference/topics.md} with the classes that name the topics, groups and transactional ids. */
class TopicsPageTest {

    private static final String SETTINGS = "Settings of each topic";
    private static final String GROUPS = "Consumer groups";
    private static final String IDS = "Transactional ids";

    /** The namespace of {@link StoredNames}. */
    private static final String NAMESPACE = "app";

    private final TailraceConfig config = defaults();
    private final ReferencePage page;

    TopicsPageTest() throws IOException {
        page = new ReferencePage("topics");
    }

    @Test
    void givesSettingsOfEveryTopic() {
        TopicCatalog catalog = new TopicCatalog(config);
        List<TopicSpec> topics = new ArrayList<>(catalog.all(List.of("<subscription>")));
        topics.add(catalog.destination(config.topicNames().defaultDestination("<first segment>")));
        topics.add(catalog.destination(config.topicNames().inboundEvents()));
        topics.add(catalog.destination(config.topicNames().subscriptionStream()));
        topics.addAll(RouterTopology.changelogs(config));
        topics.add(new HistoryTopic(config).spec());
        topics.add(OffsetJournal.spec(config));
        topics.add(DeadLetterMove.temporaryTopic(config, config.topics().maxCarriedBytes()));
        List<List<String>> rows = topics.stream().map(this::row).toList();

        assertThat(page.rows(SETTINGS)).containsExactlyInAnyOrderElementsOf(rows);
    }

    @Test
    void listsGroupsAndTransactionalIds() {
        Namespace namespace = config.namespace();

        assertThat(names(GROUPS))
                .containsExactly(
                        namespace.routerApplicationId(),
                        namespace.executorGroup(Topics.COMMANDS, "<source>"),
                        namespace.executorGroup("<subscription>", "<source>"),
                        namespace.scrubGroup("<source>"));
        assertThat(names(IDS))
                .containsExactly(
                        namespace.engineTransactionalId("<slot>"),
                        namespace.routerApplicationId() + "-<process>-<thread>",
                        namespace.replayTransactionalId("<channel>"),
                        namespace.replayTransactionalId("job.<channel>"),
                        namespace.moverTransactionalId());
    }

    /** Finds a name that was added to {@link Topics} or {@link Namespace}, but not to the page. */
    @Test
    void coversEveryDerivedName() throws ReflectiveOperationException {
        List<String> patterns = Stream.of(SETTINGS, GROUPS, IDS)
                .flatMap(this::names)
                .map(name -> name.replace(".", "\\.").replaceAll("<[^>]+>", "[a-z]+"))
                .toList();

        assertThat(StoredNamesTest.lines())
                .map(line -> line.substring(line.indexOf(": ") + 2))
                .filteredOn(name -> name.startsWith(NAMESPACE + "."))
                .isNotEmpty()
                .allMatch(name -> patterns.stream().anyMatch(name::matches), "is on the page");
    }

    private Stream<String> names(String heading) {
        return page.rows(heading).stream().map(row -> row.get(0).replace("<ns>", NAMESPACE));
    }

    private List<String> row(TopicSpec topic) {
        long retention = topic.retentionMs();
        String limited = retention == config.topics().rawRetention().toMillis()
                ? "topics.raw-retention"
                : Duration.ofMillis(retention).toDays() + " days";
        int extraBytes = topic.maxMessageBytes() - config.topics().maxMessageBytes();
        return List.of(
                topic.name().replaceFirst(NAMESPACE, "<ns>"),
                topic.partitions() == config.topics().partitions() ? "topics.partitions" : "" + topic.partitions(),
                topic.cleanup().policy(),
                retention == TopicSpec.FOREVER ? "unlimited" : limited,
                extraBytes == 0 ? "none" : extraBytes / 1024 + " KiB");
    }

    private static TailraceConfig defaults() {
        Map<String, Object> file = Map.of(
                "namespace", NAMESPACE,
                "source", Map.of("database", "shop", "user", "tailrace"),
                "kafka", Map.of("bootstrap-servers", "localhost:9092"));
        Surroundings nothing = new Surroundings() {
            @Override
            public Optional<String> variable(String name) {
                return Optional.empty();
            }

            @Override
            public String file(String path) {
                return path;
            }
        };
        return ConfigReader.read(file, Map.of(), nothing).match(config -> config, problems -> {
            throw new AssertionError(problems);
        });
    }
}
