package io.tailrace.spring;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerConfiguration;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * Quiets the libraries of the embedded parts, unless the application has chosen their levels. At INFO, each of an executor's
 * many Kafka clients logs its whole configuration, which is thousands of lines at every start.
 */
final class LibraryLogLevels implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    private static final List<String> LOGGERS = List.of("org.apache.kafka", "io.debezium");

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        ClassLoader loader =
                Objects.requireNonNullElse(context.getClassLoader(), getClass().getClassLoader());
        if (ClassUtils.isPresent("io.tailrace.runtime.Tailrace", loader)
                && !"false".equalsIgnoreCase(context.getEnvironment().getProperty("tailrace.enabled"))) {
            LoggingSystem logging = LoggingSystem.get(loader);
            LOGGERS.stream()
                    .filter(name -> inheritsInfo(logging, name))
                    .forEach(name -> logging.setLogLevel(name, LogLevel.WARN));
        }
    }

    private static boolean inheritsInfo(LoggingSystem logging, String logger) {
        for (String name = logger; !name.isEmpty(); name = name.substring(0, Math.max(0, name.lastIndexOf('.')))) {
            if (levelOf(logging, name) != null) {
                return false;
            }
        }
        return levelOf(logging, LoggingSystem.ROOT_LOGGER_NAME) == LogLevel.INFO;
    }

    private static @Nullable LogLevel levelOf(LoggingSystem logging, String name) {
        try {
            LoggerConfiguration logger = logging.getLoggerConfiguration(name);
            return logger == null ? null : logger.getConfiguredLevel();
        } catch (UnsupportedOperationException customSystem) {
            return null;
        }
    }
}
