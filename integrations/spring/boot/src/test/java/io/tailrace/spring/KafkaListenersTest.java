package io.tailrace.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.TailraceEvent;
import io.tailrace.spring.kafka.TailraceKafkaAutoConfiguration;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.tools.consumer.group.ConsumerGroupCommand;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.KafkaListenerConfigurer;
import org.springframework.kafka.config.ContainerPostProcessor;
import org.springframework.kafka.config.KafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistrar;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.validation.Validator;
import org.springframework.validation.annotation.Validated;
import tools.jackson.databind.json.JsonMapper;

@RealParts
class KafkaListenersTest {
    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final String FACTORY = "tailraceListeners";

    private final Logger logger = Logger.getLogger("io.tailrace.spring.kafka.ListenerLog");
    private final List<String> log = new CopyOnWriteArrayList<>();
    private String topic;

    sealed interface Sale {}

    @TailraceEvent("sales.placed")
    record Placed(int order) implements Sale {}

    @TailraceEvent(value = "sales.placed", version = 2)
    record PlacedV2(int order) implements Sale {}

    @TailraceEvent("sales.paid")
    record Paid(int order) {}

    static class Recording {
        final List<Object> seen = new CopyOnWriteArrayList<>();
    }

    @KafkaListener(topics = "${topic}", groupId = "${topic}.typed", containerFactory = FACTORY)
    static class Typed extends Recording {
        @KafkaHandler
        void sold(Sale sale) {
            seen.add(sale);
        }

        @KafkaHandler
        void paid(Paid paid) {
            seen.add(paid);
        }
    }

    @KafkaListener(
            topics = "${topic}",
            groupId = "${topic}.default",
            containerFactory = FACTORY,
            containerPostProcessor = "recover")
    static class WithDefault extends Recording {
        @KafkaHandler
        void paid(Paid paid) {
            seen.add(paid);
        }

        @KafkaHandler(isDefault = true)
        void other(ConsumerRecord<String, byte[]> record) {
            seen.add("other " + record.offset());
        }
    }

    @KafkaListener(topics = "${topic}", groupId = "${topic}.typed", containerFactory = FACTORY)
    static class Upgraded extends Recording {
        @TailraceEvent(value = "sales.placed", version = 3)
        record PlacedV3(String order) {}

        @TailraceEvent("sales.paid")
        record PaidAsText(String order) {}

        @KafkaHandler
        void placed(PlacedV3 placed) {
            seen.add(placed.order());
        }

        @KafkaHandler
        void paid(PaidAsText paid) {
            seen.add(paid.order());
        }
    }

    static class Demanding extends Recording {
        @KafkaListener(topics = "${topic}", groupId = "${topic}.typed", containerFactory = FACTORY)
        void paid(@Validated Paid paid, @Header("shop") int shop) {
            seen.add(paid);
        }
    }

    @KafkaListener(topics = "${topic}", groupId = "${topic}.default", containerFactory = FACTORY)
    static class DemandingDefault extends Recording {
        @KafkaHandler(isDefault = true)
        void other(ConsumerRecord<String, byte[]> record, @Header("shop") int shop) {
            seen.add(record.offset());
            if (seen.size() == 1) {
                throw new MessageConversionException("of the method's own work");
            }
        }
    }

    static class Positive implements KafkaListenerConfigurer {
        @Override
        public void configureKafkaListeners(KafkaListenerEndpointRegistrar registrar) {
            registrar.setValidator(Validator.forType(Paid.class, (paid, errors) -> {
                if (paid.order() < 0) {
                    errors.reject("negative");
                }
            }));
        }
    }

    static class Unfinished {
        @KafkaListener(topics = "${topic}", groupId = "${topic}.async", containerFactory = FACTORY)
        CompletableFuture<Paid> paid(Paid paid) {
            return new CompletableFuture<>();
        }
    }

    static class Detached {
        @Async
        @KafkaListener(topics = "${topic}", groupId = "${topic}.async", containerFactory = FACTORY)
        void paid(Paid paid) {}
    }

    @Async
    static class AllDetached extends Typed {}

    static class Plain extends Recording {
        @KafkaListener(topics = "${topic}", groupId = "${topic}.plain", properties = "auto.offset.reset=earliest")
        void any(ConsumerRecord<String, String> record) {
            seen.add(String.valueOf(record.value()));
        }
    }

    record Counting(TailraceTemplate tailrace, DataSource source, AtomicInteger runs) {
        @KafkaListener(topics = "${topic}", groupId = "${topic}.once", containerFactory = FACTORY)
        void paid(Paid paid, @Header("ce_id") UUID id) {
            tailrace.once("statistics", id, () -> {
                new JdbcTemplate(source).update("INSERT INTO effect VALUES (?)", paid.order() + " " + TENANT.get());
                if (runs.incrementAndGet() == 1) {
                    throw new ClassCastException("which Spring's own error handler would not retry");
                }
            });
        }
    }

    static class Untyped {
        @KafkaListener(topics = "${topic}", containerFactory = FACTORY)
        void any(String text) {}
    }

    static class Uncommitted {
        @KafkaListener(topics = "${topic}", containerFactory = FACTORY, properties = "isolation.level=read_uncommitted")
        void paid(Paid paid) {}
    }

    @KafkaListener(topics = "${topic}", containerFactory = FACTORY)
    static class Ambiguous extends Typed {
        @KafkaHandler
        void placed(Placed placed) {}
    }

    @BeforeEach
    void open(Stack stack) {
        topic = stack.createTopic("events.sales", 1);
        logger.setFilter(line -> log.add(new SimpleFormatter().format(line)));
    }

    @AfterEach
    void close() {
        logger.setFilter(null);
    }

    @Test
    void readsCommittedEventsByNameAndVersionAndReportsTheRest(Stack stack) {
        try (var producer = producer(stack, Map.of("transactional.id", topic))) {
            producer.initTransactions();
            producer.beginTransaction();
            send(producer, order(0), "ce_type=sales.paid");
            producer.abortTransaction();
            producer.beginTransaction();
            send(
                    producer,
                    order(1),
                    "ce_type=sales.placed",
                    "__TypeId__=" + Paid.class.getName(),
                    "id=x",
                    "contentType=?");
            send(producer, order(2), "ce_type=sales.placed.v2");
            send(producer, order(3), "ce_type=sales.placed", "ce_eventversion=2");
            send(producer, order(4), "ce_type=sales.shipped");
            send(producer, order(4), "ce_type=sales.shipped");
            send(producer, null, "ce_type=sales.placed.v3");
            send(producer, null, "ce_type=sales.paid");
            send(producer, null);
            send(producer, order(7), "ce_type=sales.paid");
            producer.commitTransaction();
        }
        application(stack)
                .withBean(ObjectMapper.class, ObjectMapper::new)
                .withUserConfiguration(Typed.class, Plain.class)
                .withPropertyValues("spring.kafka.listener.ack-mode=manual")
                .run(context -> {
                    awaitCommit(stack, "typed", 11);
                    assertThat(context.getBean(Typed.class).seen)
                            .containsExactly(new Placed(1), new PlacedV2(2), new PlacedV2(3), new Paid(7));
                    assertThat(log).hasSize(4);
                    assertThat(String.join("\n", log))
                            .containsSubsequence(
                                    "no method for sales.shipped",
                                    "offset=7, because it has no payload",
                                    "offset=8, because it has no payload",
                                    "offset=9, because it has no payload");
                    await().atMost(PATIENCE)
                            .untilAsserted(() -> assertThat(context.getBean(Plain.class).seen)
                                    .hasSize(10)
                                    .startsWith(order(0)));
                    assertThat(context.getBean(KafkaListenerContainerFactory.class))
                            .isSameAs(context.getBean("kafkaListenerContainerFactory"));
                });
    }

    @ParameterizedTest
    @CsvSource({"sales.placed.v3, version = 3", "sales.paid, its payload cannot be read"})
    void waitsForADeploymentThatReadsTheEvent(String name, String problem, Stack stack) {
        try (var producer = producer(stack, Map.of())) {
            send(producer, "{\"order\": \"secret\"}", "ce_type=" + name);
            send(producer, order(2), "ce_type=sales.paid");
        }
        var application = application(stack).withBean(ObjectMapper.class, ObjectMapper::new);
        var old = new Typed();
        application
                .withBean(Typed.class, () -> old)
                .run(_ -> await().atMost(PATIENCE).until(() -> log.size() > 1 || !old.seen.isEmpty()));
        assertThat(old.seen).isEmpty();
        assertThat(log).allSatisfy(line -> assertThat(line).contains(problem).doesNotContain("secret"));

        var upgraded = new Upgraded();
        application.withBean(Upgraded.class, () -> upgraded).run(_ -> awaitCommit(stack, "typed", 2));
        assertThat(upgraded.seen).containsExactly("secret", "2");
    }

    @Test
    @Tag("long")
    void advisedOffsetsRepeatAndSkipWhatTheLogSays(Stack stack) {
        try (var producer = producer(stack, Map.of())) {
            send(producer, order(1), "ce_type=sales.paid");
            send(producer, null, "ce_type=sales.paid");
            send(producer, order(2), "ce_type=sales.paid");
            send(producer, order(3), "ce_type=sales.placed.v3");
            send(producer, order(4), "ce_type=sales.paid");
        }
        var listener = new Typed();
        var application = application(stack)
                .withBean(ObjectMapper.class, ObjectMapper::new)
                .withBean(Typed.class, () -> listener);
        Runnable readUntilItWaits = () -> {
            log.clear();
            application.run(_ -> await().atMost(PATIENCE).until(() -> log.size() > 1));
        };

        readUntilItWaits.run();
        moveGroup(stack, loggedOffset("reset the group to that offset"));
        readUntilItWaits.run();
        assertThat(log.get(0)).contains("skipped the record");
        runAdvisedCommand(stack);
        application.run(_ -> awaitCommit(stack, "typed", 5));

        assertThat(listener.seen).containsExactly(new Paid(1), new Paid(2), new Paid(2), new Paid(4));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{\"order\": -7777} | ce_type=sales.paid shop=1 | fails validation",
                "null | ce_type=sales.paid shop=1 | cannot be read",
                "{\"order\": 7777} | ce_type=sales.paid shop=1 ce_eventversion=x | ce_eventversion is invalid",
                "{\"order\": 7777} | shop=1 | no event name",
                "{\"order\": 7777} | ce_type=sales.paid | Missing header 'shop'",
                "{\"order\": 7777} | ce_type=sales.paid shop=x | does not fit"
            })
    void waitsAtARecordThatTheMethodCannotTakeUntilTheAdvisedCommandSkipsIt(
            String payload, String headers, String problem, Stack stack) {
        try (var producer = producer(stack, Map.of())) {
            send(producer, payload, headers.split(" "));
            send(producer, order(2), "ce_type=sales.paid", "shop=1");
        }
        var listener = new Demanding();
        var application = application(stack)
                .withBean(ObjectMapper.class, ObjectMapper::new)
                .withBean(Positive.class)
                .withBean(Demanding.class, () -> listener);
        application.run(_ -> await().atMost(PATIENCE).until(() -> log.size() > 1 || !listener.seen.isEmpty()));
        assertThat(listener.seen).isEmpty();
        assertThat(log)
                .allSatisfy(line -> assertThat(line.replace(topic, ""))
                        .contains("waits at", problem)
                        .doesNotContain("7777"));

        runAdvisedCommand(stack);
        application.run(_ -> awaitCommit(stack, "typed", 2));
        assertThat(listener.seen).containsExactly(new Paid(2));
    }

    @Test
    void aTombstoneThatTheDefaultMethodCannotTakeIsSkippedButItsFailureIsRetried(Stack stack) {
        try (var producer = producer(stack, Map.of())) {
            send(producer, null);
            send(producer, null, "shop=x");
            send(producer, null, "shop=1");
        }
        var listener = new DemandingDefault();
        application(stack)
                .withBean(ObjectMapper.class, ObjectMapper::new)
                .withBean(DemandingDefault.class, () -> listener)
                .run(_ -> {
                    await().atMost(PATIENCE).until(() -> log.size() > 2);
                    assertThat(log.get(1)).contains("skipped", "offset=1");
                    awaitCommit(stack, "default", 3);
                });
        assertThat(listener.seen).containsExactly(2L, 2L);
    }

    @Test
    void waitsAtAnEncodedRecordAndSaysWhatReadsIt(Stack stack) {
        try (var producer = producer(stack, Map.of())) {
            send(producer, order(1), "ce_type=sales.paid", "tailrace-encoded=application/json");
        }
        var listener = new Typed();
        application(stack)
                .withBean(ObjectMapper.class, ObjectMapper::new)
                .withBean(Typed.class, () -> listener)
                .run(_ -> await().atMost(PATIENCE).until(() -> log.size() > 1 || !listener.seen.isEmpty()));
        assertThat(listener.seen).isEmpty();
        assertThat(log).allSatisfy(line -> assertThat(line).contains("encoded for a schema registry", "@OnEvent"));
    }

    @Test
    void defaultMethodAndOwnErrorHandlerTakeTheRest(Stack stack) {
        try (var producer = producer(stack, Map.of())) {
            send(producer, order(1), "ce_type=sales.shipped");
            send(producer, null);
            send(producer, "{", "ce_type=sales.paid");
            send(producer, order(2), "ce_type=sales.paid");
        }
        var listener = new WithDefault();
        ContainerPostProcessor<String, byte[], AbstractMessageListenerContainer<String, byte[]>> recover =
                container -> container.setCommonErrorHandler(
                        new DefaultErrorHandler((record, _) -> listener.seen.add("failed " + record.offset())));
        application(stack)
                .withBean(JsonMapper.class, JsonMapper::new)
                .withBean("recover", Object.class, () -> recover)
                .withBean(WithDefault.class, () -> listener)
                .run(_ -> awaitCommit(stack, "default", 4));
        assertThat(listener.seen).containsExactly("other 0", "other 1", "failed 2", new Paid(2));
    }

    @Test
    void handlesOnceForItsTenantDespiteFailuresAndARival(Stack stack) throws SQLException {
        TailraceTemplateTest.migrate(stack);
        stack.execute("CREATE TABLE effect (what text)");
        UUID id = UUID.randomUUID();
        try (var producer = producer(stack, Map.of())) {
            send(producer, order(1), "ce_type=sales.paid", "ce_id=" + id, "ce_tenantid=north");
            send(producer, order(1), "ce_type=sales.paid", "ce_id=" + id, "ce_tenantid=north");
            send(producer, order(2), "ce_type=sales.paid", "ce_id=" + UUID.randomUUID());
            send(producer, order(3), "ce_type=sales.shipped");
        }
        DataSource source = JpaTransactionsTest.dataSource(stack);
        try (var rival = stack.connect()) {
            rival.setAutoCommit(false);
            TailraceClient.create().inbox().once(rival, "statistics", id, () -> {});
            application(stack)
                    .withConfiguration(AutoConfigurations.of(TailraceAutoConfiguration.class))
                    .withBean(ObjectMapper.class, ObjectMapper::new)
                    .withBean(DataSource.class, () -> source)
                    .withBean(PlatformTransactionManager.class, () -> new DataSourceTransactionManager(source))
                    .withBean(TenantHolder.class, () -> TenantHolder.of(TENANT))
                    .withBean(AtomicInteger.class, AtomicInteger::new)
                    .withBean(Counting.class)
                    .run(context -> {
                        assertThat(context).hasNotFailed();
                        await().atMost(PATIENCE).until(() -> !log.isEmpty());
                        assertThat(log.get(0)).contains("offset=0 and will try again");
                        rival.rollback();
                        awaitCommit(stack, "once", 4);
                    });
        }
        assertThat(new JdbcTemplate(source).queryForList("SELECT what FROM effect", String.class))
                .containsExactlyInAnyOrder("1 north", "2 null");
    }

    @Test
    void refusesListenersThatCannotWork(Stack stack) {
        application(stack)
                .withBean(Typed.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("JSON starter"));
        Map<Class<?>, String> refusals = Map.of(
                Untyped.class, "Untyped.any would never be called",
                Unfinished.class, "Unfinished.paid is asynchronous",
                Detached.class, "Detached.paid is asynchronous",
                AllDetached.class, "remove @Async",
                Uncommitted.class, "needs isolation.level=read_committed",
                Ambiguous.class, "takes version 1 of sales.placed");
        refusals.forEach((listener, message) -> application(stack)
                .withBean(ObjectMapper.class, ObjectMapper::new)
                .withBean(listener)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining(message)));
    }

    private ApplicationContextRunner application(Stack stack) {
        return new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(KafkaAutoConfiguration.class, TailraceKafkaAutoConfiguration.class))
                .withPropertyValues(
                        "topic=" + topic,
                        "spring.kafka.bootstrap-servers=" + stack.bootstrapServers(),
                        "spring.kafka.consumer.fetch-max-wait=20ms");
    }

    private long loggedOffset(String advice) {
        String line =
                log.stream().filter(each -> each.contains(advice)).findFirst().orElseThrow();
        return Long.parseLong(line.replaceFirst("(?s).*offset=(\\d+).*", "$1"));
    }

    private void runAdvisedCommand(Stack stack) {
        String arguments = log.get(log.size() - 1).replaceFirst("(?s).*kafka-consumer-groups.sh (.*--execute).*", "$1");
        ConsumerGroupCommand.main(
                arguments.replace("SERVER", stack.bootstrapServers()).split(" "));
    }

    private void moveGroup(Stack stack, long offset) {
        try (var admin = stack.admin()) {
            var offsets = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset));
            assertThat(admin.alterConsumerGroupOffsets(topic + ".typed", offsets)
                            .all())
                    .succeedsWithin(PATIENCE);
        }
    }

    private void awaitCommit(Stack stack, String group, long offset) {
        try (var admin = stack.admin()) {
            await().atMost(PATIENCE)
                    .until(() -> admin
                            .listConsumerGroupOffsets(topic + "." + group)
                            .partitionsToOffsetAndMetadata()
                            .get()
                            .values()
                            .stream()
                            .anyMatch(committed -> committed.offset() >= offset));
        }
    }

    private static KafkaProducer<String, String> producer(Stack stack, Map<String, String> more) {
        Map<String, Object> settings = new HashMap<>(more);
        settings.put("bootstrap.servers", stack.bootstrapServers());
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    private void send(KafkaProducer<String, String> producer, @Nullable String payload, String... headers) {
        var record = new ProducerRecord<String, String>(topic, "order", payload);
        for (String header : headers) {
            String[] parts = header.split("=", 2);
            record.headers().add(parts[0], parts[1].getBytes(UTF_8));
        }
        assertThat(producer.send(record)).succeedsWithin(PATIENCE);
    }

    private static String order(int number) {
        return "{\"order\": " + number + "}";
    }
}
