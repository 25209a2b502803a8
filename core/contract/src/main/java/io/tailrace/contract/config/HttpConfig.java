package io.tailrace.contract.config;

import java.util.Objects;

/**
 * Settings of the HTTP listener for metrics and health.
 *
 * @param host listen address; loopback by default
 * @param port listen port; 0 selects a free port
 */
public record HttpConfig(boolean enabled, String host, int port) {

    public HttpConfig {
        Objects.requireNonNull(host, "host");
        ConfigKeys.HTTP_PORT.validate(port);
    }
}
