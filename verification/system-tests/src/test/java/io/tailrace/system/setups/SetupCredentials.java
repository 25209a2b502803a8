package io.tailrace.system.setups;

import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;

/** Generates the password and TLS certificates of a server setup at run time. */
final class SetupCredentials {

    static final String PASSWORD = UUID.randomUUID().toString();

    private SetupCredentials() {}

    /** Writes {@code <name>.crt} and {@code <name>.key} as PEM for the names ca, server and client. */
    static void writeCertificates(ExternalPrograms programs) throws Exception {
        generate(programs, "ca", "-ext", "bc:c");
        generate(programs, "server", "-signer", "ca", "-ext", "san=ip:127.0.0.1");
        generate(programs, "client", "-signer", "ca");
    }

    private static void generate(ExternalPrograms programs, String name, String... options) throws Exception {
        Path file = programs.file("keys.p12");
        List<String> command = new ArrayList<>(List.of(
                ExternalPrograms.jdkTool("keytool"),
                "-genkeypair",
                "-keyalg",
                "RSA",
                "-keysize",
                "2048",
                "-alias",
                name,
                "-dname",
                "CN=" + name,
                "-keystore",
                file.toString(),
                "-storepass",
                PASSWORD));
        command.addAll(List.of(options));
        programs.run("keytool", command);
        KeyStore store = KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
        programs.write(
                name + ".crt", pem("CERTIFICATE", store.getCertificate(name).getEncoded()));
        programs.write(
                name + ".key",
                pem("PRIVATE KEY", store.getKey(name, PASSWORD.toCharArray()).getEncoded()));
    }

    private static String pem(String type, byte[] content) {
        return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
                .formatted(type, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content));
    }
}
