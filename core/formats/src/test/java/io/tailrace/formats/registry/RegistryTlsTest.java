package io.tailrace.formats.registry;

import static io.tailrace.formats.registry.Clients.avro;
import static io.tailrace.formats.registry.Clients.settings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsExchange;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.RegistryUnavailableException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reaches a gateway that has a certificate of a private authority, and demands one of the client. */
@Tag("servers")
@SuppressWarnings("NullAway.Init")
class RegistryTlsTest {

    private static final String PASSWORD = "hunter2";
    private static final AtomicReference<String> CALLER = new AtomicReference<>("");

    @TempDir
    static Path directory;

    private static KeyStore keys;
    private static Gateway gateway;

    @BeforeAll
    static void startGateway() throws Exception {
        generate("ca", "-ext", "bc:c");
        generate("server", "-signer", "ca", "-ext", "san=ip:127.0.0.1");
        generate("client", "-signer", "ca");
        keys = KeyStore.getInstance(directory.resolve("keys.p12").toFile(), PASSWORD.toCharArray());
        gateway = serveAs("server");
    }

    @AfterAll
    static void stopGateway() {
        gateway.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PKCS12", "JKS"})
    void storesNeedNoType(String type) throws Exception {
        Registry registry = client(Map.of(
                "truststore.location",
                save(trustStore(type)),
                "truststore.password",
                PASSWORD,
                "keystore.location",
                save(keyStore(type, "client")),
                "keystore.password",
                PASSWORD));

        assertThat(callerOf(registry)).isEqualTo("CN=client");
    }

    @Test
    void pemMayBeInlineOnOneLineWithAnEncryptedKey() throws Exception {
        Registry registry = client(Map.of(
                "truststore.certificates", certificate("ca").replace('\n', ' '),
                "keystore.type", "PEM",
                "keystore.certificate.chain", certificate("client"),
                "keystore.key", encryptedKey("client"),
                "key.password", PASSWORD));

        assertThat(callerOf(registry)).isEqualTo("CN=client");
    }

    @Test
    void aRenewedCertificateIsUsedOnceItIsComplete() throws Exception {
        Path authority = Files.writeString(directory.resolve("ca.pem"), certificate("ca"));
        Path own = Files.writeString(directory.resolve("own.pem"), key("client") + certificate("client"));
        Registry registry =
                client(Map.of("truststore.location", authority.toString(), "keystore.location", own.toString()));
        assertThat(callerOf(registry)).isEqualTo("CN=client");

        Files.writeString(own, key("server"));
        assertThat(callerOf(registry)).isEqualTo("CN=client");

        Files.writeString(own, key("server") + certificate("server"));
        assertThat(callerOf(registry)).isEqualTo("CN=server");
    }

    @Test
    void anUnknownAuthorityOrAnotherHostsCertificateIsAnOutage() throws Exception {
        Map<String, String> ssl = Map.of(
                "truststore.certificates", certificate("ca"),
                "keystore.key", key("client"),
                "keystore.certificate.chain", certificate("client"));

        assertThatThrownBy(() -> callerOf(client(Map.of())))
                .isInstanceOf(RegistryUnavailableException.class)
                .hasMessageContaining("check contracts.registry.ssl");
        try (Gateway other = serveAs("client")) {
            assertThatThrownBy(() -> callerOf(client(other.url(), ssl)))
                    .isInstanceOf(RegistryUnavailableException.class)
                    .hasMessageContaining("cannot be reached with TLS");
        }
    }

    @Test
    void unusableSettingsRefuseTheStartWithoutShowingAValue() throws Exception {
        String store = save(keyStore("PKCS12", "client"));
        Map<String, Map<String, String>> cases = Map.of(
                "truststore.locaton is unknown", Map.of("truststore.locaton", PASSWORD),
                "truststore.location cannot be read", Map.of("truststore.location", PASSWORD),
                "it has no certificate in PEM", Map.of("truststore.certificates", PASSWORD),
                "password was incorrect", Map.of("keystore.location", store, "keystore.password", PASSWORD + "x"),
                "no private key in PKCS#8", Map.of("keystore.certificate.chain", certificate("client")));

        cases.forEach((problem, ssl) -> assertThatThrownBy(() -> client(ssl))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining(problem)
                .hasMessageNotContaining(PASSWORD));
        assertThatThrownBy(() -> client(URI.create("http://127.0.0.1"), Map.of("keystore.location", store)))
                .hasMessageContaining("begins with https");
    }

    private static Registry client(Map<String, String> ssl) {
        return client(gateway.url(), ssl);
    }

    private static Registry client(URI url, Map<String, String> ssl) {
        return new Clients().of(settings(url, Optional.empty(), ssl));
    }

    private static String callerOf(Registry registry) throws Exception {
        CALLER.set("");
        assertThat(registry.find("orders", avro("id", "int"))).isEmpty();
        return String.valueOf(CALLER.get());
    }

    private static Gateway serveAs(String name) throws Exception {
        KeyManagerFactory own = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        own.init(keyStore("JKS", name), PASSWORD.toCharArray());
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trustStore("JKS"));
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(own.getKeyManagers(), trust.getTrustManagers(), null);
        Gateway secured = Gateway.secured(tls);
        secured.answer(exchange -> {
            CALLER.set(((HttpsExchange) exchange)
                    .getSSLSession()
                    .getPeerPrincipal()
                    .getName());
            Gateway.send(exchange, 200, "[]");
        });
        return secured;
    }

    private static void generate(String name, String... options) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(), "-J-XX:TieredStopAtLevel=1"));
        command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-alias", name, "-dname", "CN=" + name));
        command.addAll(List.of("-keystore", directory.resolve("keys.p12").toString(), "-storepass", PASSWORD));
        command.addAll(List.of(options));
        Path log = directory.resolve("keytool.log");
        int exitCode = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start()
                .waitFor();
        assertThat(exitCode).as(Files.readString(log)).isZero();
    }

    private static KeyStore trustStore(String type) throws Exception {
        KeyStore store = KeyStore.getInstance(type);
        store.load(null, null);
        store.setCertificateEntry("ca", keys.getCertificate("ca"));
        return store;
    }

    private static KeyStore keyStore(String type, String name) throws Exception {
        KeyStore store = KeyStore.getInstance(type);
        store.load(null, null);
        char[] password = PASSWORD.toCharArray();
        store.setKeyEntry(name, keys.getKey(name, password), password, keys.getCertificateChain(name));
        return store;
    }

    private static String save(KeyStore store) throws Exception {
        Path file = Files.createTempFile(directory, "store", "");
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, PASSWORD.toCharArray());
        }
        return file.toString();
    }

    private static String certificate(String name) throws Exception {
        return pem("CERTIFICATE", keys.getCertificate(name).getEncoded());
    }

    private static String key(String name) throws Exception {
        return pem("PRIVATE KEY", keys.getKey(name, PASSWORD.toCharArray()).getEncoded());
    }

    /** Encrypts as {@code openssl pkcs8 -topk8} does. */
    private static String encryptedKey(String name) throws Exception {
        String algorithm = "PBEWithHmacSHA256AndAES_256";
        Cipher cipher = Cipher.getInstance(algorithm);
        cipher.init(
                Cipher.ENCRYPT_MODE,
                SecretKeyFactory.getInstance(algorithm).generateSecret(new PBEKeySpec(PASSWORD.toCharArray())));
        byte[] encrypted =
                cipher.doFinal(keys.getKey(name, PASSWORD.toCharArray()).getEncoded());
        AlgorithmParameters parameters = AlgorithmParameters.getInstance("PBES2");
        parameters.init(cipher.getParameters().getEncoded());
        return pem("ENCRYPTED PRIVATE KEY", new EncryptedPrivateKeyInfo(parameters, encrypted).getEncoded());
    }

    private static String pem(String label, byte[] content) {
        return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
                .formatted(label, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content));
    }
}
