package io.tailrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the profile {@code containers} moves the shared broker into a container. */
@RealParts
@Tag("containers")
class KafkaContainerTest {

    @Test
    void topicIsStoredInTheContainer(Stack stack) throws Exception {
        assertThat(stack.kafka()).isInstanceOf(KafkaServer.Container.class);
        var container = ((KafkaServer.Container) stack.kafka()).container();

        String topic = stack.createTopic("inside", 1);
        assertThat(stack.reader().read(topic)).isEmpty();

        var found = container.execInContainer("find", "/tmp", "/var/lib/kafka", "-name", topic + "-0");
        assertThat(found.getStdout()).contains(topic);
    }
}
