package io.tailrace.spring;

import java.util.Set;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The Spring Boot properties {@code tailrace.*}: whether Tailrace is enabled, its configuration file and the parts to
 * run. {@link io.tailrace.spring.settings.SpringSettings} reads the keys of the configuration, and refuses unknown ones.
 *
 * @param enabled whether to create Tailrace's beans
 * @param config a path or resource location of the configuration file
 * @param parts the parts that run in this application; may be empty
 */
@ConfigurationProperties(prefix = "tailrace")
public record TailraceProperties(
        @DefaultValue("true") boolean enabled,
        @DefaultValue("classpath:tailrace.yml") String config,
        @DefaultValue("executor") Set<Part> parts,
        @DefaultValue Console console) {

    /**
     * Where and for whom the web console is mounted.
     *
     * @param path below the application's context path
     * @param role the role that each user of the console needs
     */
    public record Console(
            boolean enabled,
            @DefaultValue("/tailrace") String path,
            @DefaultValue("TAILRACE") String role) {}

    /** Repeats the runtime's part types, because an application that only publishes lacks the runtime. */
    public enum Part {
        ENGINE,
        ROUTER,
        EXECUTOR
    }
}
