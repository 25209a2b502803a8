package io.tailrace.proof.child;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.payload.Payloads;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;

/** The service behind the swarm's webhooks. It runs in the executor's JVM, so a kill ends its requests too. Thread-safe. */
record SwarmReceiver(SqlRunner database, Clock clock, Set<UUID> answeredLate) {

    /**
     * A kill may repeat an accepted request, and uses an attempt. A repetition without one gets a second effect. The wait lets
     * kills and actions meet a lease.
     */
    private static final String ACCEPT = """
            INSERT INTO proof_swarm_effect (id, attempt, tenants)
                SELECT r.id, r.attempt, ARRAY[?::text] FROM (VALUES (?, ?)) r (id, attempt)
                WHERE NOT EXISTS (SELECT FROM proof_swarm_effect e WHERE e.id = r.id AND e.attempt < r.attempt);
            SELECT pg_sleep(random() / 5)""";

    /** Each lets a row wait, and none may make it a dead letter. */
    private static final List<Integer> OUTAGES = List.of(503, 502, 404, 301);

    private static final String LOSE_ONCE = "INSERT INTO proof_swarm_lost VALUES (?) ON CONFLICT DO NOTHING";

    /** After this time, a proxy's answer means that the job may still run. */
    private static final int LATE_MS = 5_100;

    /** Returns the URL, on the loopback address. */
    static String start(SqlRunner database, Clock clock) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", new SwarmReceiver(database, clock, ConcurrentHashMap.newKeySet())::answer);
        server.setExecutor(Executors.newCachedThreadPool());
        server.start();
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void answer(HttpExchange request) throws IOException {
        try (request;
                Connection connection = database.connect()) {
            UUID id = UUID.fromString(request.getRequestHeaders().getFirst("ce-id"));
            if (request.getRequestHeaders().getFirst("ce-type").equals(SwarmMain.LOST)
                    && SqlRunner.execute(connection, LOSE_ONCE, id) == 1) {
                request.sendResponseHeaders(answerLate(id), -1);
                return;
            }
            int attempt = Integer.parseInt(request.getRequestHeaders().getFirst("tailrace-attempt"));
            SwarmMain.Script script = Payloads.read(
                    request.getRequestBody().readAllBytes(), List.of(), Payloads.DEFAULT_CODEC, SwarmMain.Script.class);
            Result result = SwarmMain.snoozeOnce(
                    SwarmMain.follow(script, id, attempt, connection, clock), script, id, database, clock);
            switch (result) {
                case Result.Success _ ->
                    SqlRunner.execute(
                            connection, ACCEPT, request.getRequestHeaders().getFirst("ce-tenantid"), id, attempt);
                case Result.Snooze _ -> request.getResponseHeaders().set("Tailrace-Snooze", "1");
                case Result.Failure _, Result.Unavailable _ -> {}
            }
            request.getResponseHeaders().set("Retry-After", "1");
            request.sendResponseHeaders(statusOf(result, id), -1);
        } catch (SQLException | PayloadUnreadable e) {
            throw new IOException(e);
        }
    }

    private int statusOf(Result result, UUID id) {
        int choice = Math.floorMod(id.hashCode(), OUTAGES.size());
        return switch (result) {
            case Result.Success _ -> 204;
            case Result.Failure(var _, boolean retryable) ->
                retryable ? (choice == 0 && answeredLate.add(id) ? answerLate(id) : 500) : 422;
            case Result.Unavailable _ -> OUTAGES.get(choice);
            case Result.Snooze _ -> 202;
        };
    }

    private static int answerLate(UUID id) {
        Wait.millis(LATE_MS);
        return id.getLeastSignificantBits() < 0 ? 502 : 504;
    }
}
