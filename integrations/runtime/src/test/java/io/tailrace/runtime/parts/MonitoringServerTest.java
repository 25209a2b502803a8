package io.tailrace.runtime.parts;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.HttpConfig;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MonitoringServerTest {

    private final HttpClient client = HttpClient.newHttpClient();

    @Test
    void incompleteRequestsDoNotBlockOtherClients() throws Exception {
        List<Socket> stalledClients = new ArrayList<>();
        try (MonitoringServer listener =
                MonitoringServer.start(new HttpConfig(true, "127.0.0.1", 0), () -> "", List::of)) {
            for (int i = 0; i < 4; i++) {
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), listener.port());
                stalledClients.add(socket);
                socket.getOutputStream().write("GET".getBytes(StandardCharsets.US_ASCII));
            }

            assertThat(status(listener, "GET")).isEqualTo(200);
            assertThat(status(listener, "HEAD")).isEqualTo(200);
        } finally {
            for (Socket socket : stalledClients) {
                socket.close();
            }
        }
    }

    private int status(MonitoringServer listener, String method) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + listener.port() + "/health/live"))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(Duration.ofSeconds(5))
                .build();
        return client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    }
}
