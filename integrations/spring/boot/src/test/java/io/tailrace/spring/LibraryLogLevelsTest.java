package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.context.support.GenericApplicationContext;

class LibraryLogLevelsTest {
    private static final String KAFKA = "org.apache.kafka";

    private final LoggingSystem logging = LoggingSystem.get(getClass().getClassLoader());

    @ParameterizedTest
    @CsvSource({"INFO, , WARN", "INFO, INFO, INFO", "DEBUG, , ", "ERROR, , "})
    void quietsKafkaUnlessTheApplicationHasChosen(
            LogLevel root, @Nullable LogLevel chosen, @Nullable LogLevel expected) {
        LogLevel earlierRoot = levelOf("ROOT");
        LogLevel earlier = levelOf(KAFKA);
        try (var context = new GenericApplicationContext()) {
            logging.setLogLevel("ROOT", root);
            logging.setLogLevel(KAFKA, chosen);
            new LibraryLogLevels().initialize(context);
            assertThat(levelOf(KAFKA)).isEqualTo(expected);
        } finally {
            logging.setLogLevel("ROOT", earlierRoot);
            logging.setLogLevel(KAFKA, earlier);
        }
    }

    private @Nullable LogLevel levelOf(String name) {
        return Objects.requireNonNull(logging.getLoggerConfiguration(name)).getConfiguredLevel();
    }
}
