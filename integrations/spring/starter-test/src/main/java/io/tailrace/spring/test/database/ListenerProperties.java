package io.tailrace.spring.test.database;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.EnumerablePropertySource;

/**
 * Keeps the application's Kafka listeners stopped, unless the test brings a broker. They would otherwise join the
 * consumer groups of a deployment, and take its events. The value is computed on use, because a container's bean and
 * dynamic properties appear late. Thread-safe.
 */
final class ListenerProperties extends EnumerablePropertySource<GivenProperties> {
    static final String AUTO_STARTUP = "spring.kafka.listener.auto-startup";

    /** Set by {@code @EmbeddedKafka}. */
    private static final String EMBEDDED_BROKERS = "spring.embedded.kafka.brokers";

    private final ConfigurableListableBeanFactory beans;

    ListenerProperties(GivenProperties given, ConfigurableListableBeanFactory beans) {
        super("tailraceTestListeners", given);
        this.beans = beans;
    }

    @Override
    public String[] getPropertyNames() {
        return new String[] {AUTO_STARTUP};
    }

    @Override
    public @Nullable Object getProperty(String key) {
        return key.equals(AUTO_STARTUP) && !testDecides() ? "false" : null;
    }

    private boolean testDecides() {
        return Stream.of(AUTO_STARTUP, "spring.kafka.bootstrap-servers", "spring.kafka.consumer.bootstrap-servers")
                        .anyMatch(source::isSetByTest)
                || source.environment().containsProperty(EMBEDDED_BROKERS)
                || Containers.detailsBean(beans, "kafka", "KafkaConnectionDetails")
                        .isPresent();
    }
}
