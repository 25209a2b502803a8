package io.tailrace.system.setups;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/** Starts PgBouncer in front of a local PostgreSQL. */
final class PgBouncer {

    /** Round robin gives consecutive transactions different sessions, so that reliance on session state shows. */
    private static final String CONFIG = """
            [databases]
            * = host=127.0.0.1 port=%d
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = %d
            unix_socket_dir =
            auth_type = scram-sha-256
            auth_file = %s
            pool_mode = %s
            server_round_robin = 1
            """;

    private PgBouncer() {}

    /** The pooler runs until the programs are closed. */
    static void start(
            ExternalPrograms programs, int port, int serverPort, String mode, Collection<String> roles, String password)
            throws IOException, ExternalPrograms.MissingProgramException {
        Path users = programs.write(
                "users.txt",
                roles.stream()
                        .map(role -> "\"%s\" \"%s\"\n".formatted(role, password))
                        .collect(Collectors.joining()));
        Path settings = programs.write("pgbouncer.ini", CONFIG.formatted(serverPort, port, users, mode));
        List<String> command = new ArrayList<>();
        if ("root".equals(System.getProperty("user.name"))) {
            // An unprivileged user id, as for the embedded PostgreSQL.
            command.addAll(List.of("unshare", "-U"));
        }
        command.addAll(List.of(ExternalPrograms.pgBouncer(), settings.toString()));
        programs.startServer("pgbouncer", command, "process up");
    }
}
