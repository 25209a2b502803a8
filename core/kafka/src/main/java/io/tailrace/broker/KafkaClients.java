package io.tailrace.broker;

import io.tailrace.contract.config.KafkaConfig;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsResult;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Factory for all of Tailrace's Kafka producers, consumers and admin clients. Callers base their settings on {@link
 * ClientSettings} and close the client.
 */
public final class KafkaClients {

    /** After a refused login an admin client fails every call until its metadata expire. */
    private static final int LOGIN_RETRY_MILLIS = 5000;

    private KafkaClients() {}

    public static Admin admin(KafkaConfig kafka) {
        return admin(ClientSettings.admin(kafka));
    }

    public static Admin admin(Map<String, Object> settings) {
        Map<String, Object> effective = new HashMap<>(settings);
        if (!KafkaSecurityValidator.protocol(settings).equals("PLAINTEXT")) {
            effective.put(AdminClientConfig.METADATA_MAX_AGE_CONFIG, LOGIN_RETRY_MILLIS);
        }
        KafkaTimeouts.limitAdminConnections(effective);
        return create(effective, Admin::create);
    }

    /**
     * Creates an admin client for Kafka Streams that omits changelog settings which the cluster rejects, and hides
     * added partitions.
     */
    @SuppressWarnings("unchecked") // the first parameter of createTopics
    public static Admin streamsAdmin(Map<String, Object> settings, int partitions) {
        Admin admin = admin(settings);
        return (Admin) Proxy.newProxyInstance(
                Admin.class.getClassLoader(), new Class<?>[] {Admin.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("createTopics") && arguments.length == 1) {
                        return new TopicCreator(admin, new CreateTopicsOptions())
                                .create((Collection<NewTopic>) arguments[0]);
                    }
                    try {
                        Object result = method.invoke(admin, arguments);
                        return result instanceof DescribeTopicsResult topics
                                ? limitPartitions(topics, partitions)
                                : result;
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                });
    }

    private static DescribeTopicsResult limitPartitions(DescribeTopicsResult topics, int partitions) {
        var limited = new HashMap<>(topics.topicNameValues());
        limited.replaceAll((name, future) -> future.thenApply(topic -> new TopicDescription(
                name,
                topic.isInternal(),
                topic.partitions().stream().limit(partitions).toList())));
        return new DescribeTopicsResult(null, limited) {};
    }

    public static KafkaProducer<byte[], byte[]> producer(Map<String, Object> settings) {
        return create(settings, ByteProducer::new);
    }

    public static KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> settings) {
        return create(settings, ByteConsumer::new);
    }

    private static <T> T create(Map<String, Object> settings, Function<Map<String, Object>, T> constructor) {
        try {
            return constructor.apply(settings);
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException failed) {
            throw KafkaErrors.creationFailure(failed, settings);
        }
    }

    /** The base class for a consumer that overrides methods. */
    public static class ByteConsumer extends KafkaConsumer<byte[], byte[]> {

        protected ByteConsumer(Map<String, Object> settings) {
            super(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        }
    }
}
