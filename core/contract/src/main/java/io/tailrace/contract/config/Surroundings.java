package io.tailrace.contract.config;

import java.io.IOException;
import java.util.Optional;

/** Provides the environment variables and files that configuration placeholders refer to. */
public interface Surroundings {

    /** Returns the value for {@code ${NAME}}, or empty if the variable is not set. */
    Optional<String> variable(String name);

    /**
     * Returns the content for {@code ${file:/path}}.
     *
     * @throws IOException if the file cannot be read
     */
    String file(String path) throws IOException;
}
