package io.tailrace.kafka.topic;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.HashMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsResult;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;

/**
 * Wraps an admin client for Kafka Streams, so that it omits changelog settings which the cluster rejects, and hides added
 * partitions.
 */
public final class StreamsAdmin {

    private StreamsAdmin() {}

    /** The result closes the client, and reports at most the given number of partitions for each topic. */
    @SuppressWarnings("unchecked") // the first parameter of createTopics
    public static Admin of(Admin admin, int partitions) {
        return (Admin) Proxy.newProxyInstance(
                Admin.class.getClassLoader(), new Class<?>[] {Admin.class}, (_, method, arguments) -> {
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
}
