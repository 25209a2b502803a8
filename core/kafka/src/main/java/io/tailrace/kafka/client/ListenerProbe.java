package io.tailrace.kafka.client;

import io.tailrace.contract.config.KafkaConfig;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/**
 * Detects the security protocol of a Kafka bootstrap server by sending one SaslHandshake request without credentials.
 * Kafka clients report a wrong protocol only as a timeout.
 */
public final class ListenerProbe {

    private static final int TIMEOUT_MILLIS = 1000;
    private static final int MAX_SERVERS = 3;

    /** Size 12, API key 17, version 1, correlation id 1, empty client id, empty mechanism. */
    private static final byte[] HANDSHAKE = {0, 0, 0, 12, 0, 17, 0, 1, 0, 0, 0, 1, 0, 0, 0, 0};

    private static final int TLS_ALERT = 0x1503;
    private static final int UNSUPPORTED_SASL_MECHANISM = 33;

    /**
     * What a bootstrap server has shown.
     *
     * @param mayBeSlow whether waiting longer can help, because the server accepts connections and nothing is known to
     *     be wrong
     */
    public record Diagnosis(String text, boolean mayBeSlow) {}

    private ListenerProbe() {}

    private static boolean isAddress(String address) {
        return address.matches(".+:\\d{1,5}") && Utils.getHost(address) != null && Utils.getPort(address) <= 0xffff;
    }

    /** Explains why a running server may not respond to clients; empty if no server accepts a connection. */
    public static Optional<Diagnosis> diagnose(KafkaConfig kafka) {
        return addresses(kafka.bootstrapServers())
                .filter(ListenerProbe::isAddress)
                .limit(MAX_SERVERS)
                .flatMap(address -> probe(address, kafka).stream())
                .findFirst();
    }

    /** Whether one of the first bootstrap servers has an open port. Sends nothing. */
    static boolean acceptsConnections(KafkaConfig kafka) {
        return addresses(kafka.bootstrapServers())
                .filter(ListenerProbe::isAddress)
                .limit(MAX_SERVERS)
                .anyMatch(ListenerProbe::isOpen);
    }

    private static boolean isOpen(String address) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(Utils.getHost(address), Utils.getPort(address)), TIMEOUT_MILLIS);
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private static Stream<String> addresses(String servers) {
        return Stream.of(servers.split(",", -1)).map(String::strip).filter(address -> !address.isEmpty());
    }

    private static Optional<Diagnosis> probe(String address, KafkaConfig kafka) {
        String configured = KafkaSecurityValidator.protocol(kafka.properties());
        boolean isConnected = false;
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(Utils.getHost(address), Utils.getPort(address)), TIMEOUT_MILLIS);
            isConnected = true;
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write(HANDSHAKE);
            DataInputStream response = new DataInputStream(socket.getInputStream());
            List<String> protocols;
            if (response.readInt() >>> Short.SIZE == TLS_ALERT) {
                protocols = List.of("SSL", "SASL_SSL");
            } else if (response.readInt() == 1) {
                protocols =
                        List.of(response.readShort() == UNSUPPORTED_SASL_MECHANISM ? "SASL_PLAINTEXT" : "PLAINTEXT");
            } else {
                return Optional.of(
                        new Diagnosis(address + " is not a Kafka listener. Check kafka.bootstrap-servers", false));
            }
            if (!protocols.contains(configured)) {
                return Optional.of(new Diagnosis(
                        "%s speaks %s, but kafka.properties.security.protocol is %s"
                                .formatted(address, String.join(" or ", protocols), configured),
                        false));
            }
            Optional<String> refusal = RefusedLogins.latest(kafka);
            if (refusal.isPresent()) {
                return Optional.of(new Diagnosis("The latest login was refused: " + refusal.get(), true));
            }
            return Optional.of(new Diagnosis(
                    address + " is running. Either it or this machine is overloaded,"
                            + " or not all brokers can be reached at their advertised.listeners"
                            + (configured.equals("SSL")
                                    ? ", or kafka.properties.security.protocol must be SASL_SSL"
                                    : ""),
                    true));
        } catch (SocketTimeoutException _) {
            return isConnected
                    ? Optional.of(new Diagnosis(
                            address + " accepts connections, but is silent. Either it is overloaded,"
                                    + " or a proxy in front of it does not reach it",
                            true))
                    : Optional.empty();
        } catch (IOException _) {
            return Optional.empty();
        }
    }
}
