package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Refuses Spring Boot 3 before any bean is defined. Boot 3 has its connection details in other packages, so Tailrace would
 * overlook a test's service connections, and use the servers of the application's files instead. Stateless.
 */
final class BootVersionCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        requireSupported(SpringBootVersion.getVersion());
    }

    static void requireSupported(String version) {
        if (version.matches("[123]\\..*")) {
            throw new StartRefused("the starters do not support Spring Boot " + version
                    + ": upgrade the application to Spring Boot 4.0 or newer");
        }
    }
}
