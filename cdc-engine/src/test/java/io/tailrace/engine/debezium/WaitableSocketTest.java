package io.tailrace.engine.debezium;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WaitableSocketTest {

    private static final Duration FOREVER = Duration.ofDays(1);

    private final WaitableSocket client = new WaitableSocket();
    private final Socket server;

    WaitableSocketTest() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            client.connect(listener.getLocalSocketAddress());
            server = listener.accept();
        }
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        server.close();
    }

    @Test
    void waitingConsumesNothing() throws IOException {
        server.getOutputStream().write(0xFF);
        assertThat(client.awaitInput(FOREVER)).isTrue();
        assertThat(client.awaitInput(FOREVER)).isTrue();
        assertThat(client.getInputStream().available()).isOne();

        server.getOutputStream().write(7);
        server.close();
        assertThat(client.getInputStream().readAllBytes()).containsExactly(0xFF, 7);
        assertThat(WaitableSocket.lastRead()).containsSame(client);
    }

    @Test
    void silenceKeepsTheTimeoutOfTheDriver() throws IOException {
        client.setSoTimeout(12_345);
        assertThat(client.awaitInput(Duration.ofMillis(1))).isFalse();
        assertThat(client.getSoTimeout()).isEqualTo(12_345);
    }

    @Test
    void probeOfTheDriverEndsCheaplyAndLosesNothing() throws IOException {
        assertThat(client.awaitInput(Duration.ofMillis(1))).isFalse();
        client.setSoTimeout(1);

        assertThatThrownBy(() -> client.getInputStream().read())
                .isInstanceOfSatisfying(
                        SocketTimeoutException.class,
                        silence -> assertThat(silence.getStackTrace()).isEmpty());

        server.getOutputStream().write(new byte[] {1, 2});
        assertThat(client.awaitInput(FOREVER)).isTrue();
        assertThat(client.getInputStream().readNBytes(2)).containsExactly(1, 2);
    }

    @Test
    void endOfInputIsAFailure() throws IOException {
        server.close();
        assertThatThrownBy(() -> client.awaitInput(FOREVER)).isInstanceOf(EOFException.class);
    }
}
