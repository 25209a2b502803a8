package io.tailrace.contract.config;

import java.util.Map;

/**
 * Settings of the web console's own server.
 *
 * @param enabled whether {@code tailrace run} serves the console
 * @param port listen port; 0 selects a free port
 * @param users passwords by user name; without any, the host must be a loopback address, and the login is a token
 */
public record ConsoleConfig(
        boolean enabled, String host, int port, boolean readOnly, boolean showPayloads, Map<String, Secret> users) {

    public ConsoleConfig {
        ConfigKeys.CONSOLE_PORT.validate(port);
        users = Map.copyOf(users);
        users.forEach((name, password) -> {
            // The text after a colon may be a password, so the name is not quoted.
            if (name.isBlank() || name.contains(":")) {
                throw new IllegalArgumentException(
                        "a name in console.users is empty or contains a colon; write name: password, with a space");
            }
            if (password.reveal().isBlank()) {
                throw new IllegalArgumentException("a password in console.users is empty; set it or remove the user");
            }
        });
        if (!AddressParser.isLoopback(host) && users.isEmpty()) {
            throw new IllegalArgumentException(
                    "a console on a host other than a loopback address needs users; add console.users, or set console.host to 127.0.0.1");
        }
    }

    /** Returns whether only this machine can connect. */
    public boolean isLocal() {
        return AddressParser.isLoopback(host);
    }
}
