package io.tailrace.localservers;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * The generated password of an embedded PostgreSQL, and the file {@code pgpass} that keeps it in libpq's format.
 *
 * <p>A <em>shared</em> password serves all servers of this JVM that have none of their own. The JDBC driver finds it
 * without being told, also in a child JVM, so tests, proofs and benchmarks pass only addresses around. Thread-safe.
 */
final class PostgresPassword {

    static final String FILE_NAME = "pgpass";

    /** Names the file that the JDBC driver reads for a login without a password. */
    private static final String DRIVER_PROPERTY = "org.postgresql.pgpassfile";

    /** PostgreSQL's default, which some clients require. A random password would be just as safe with one. */
    private static final int ITERATIONS = 4096;

    private static final Pattern LINE = Pattern.compile("(?m)^(?:127\\.0\\.0\\.1:\\d+|\\*:\\*):\\*:\\*:(\\w+)$");
    private static final Pattern TRUST = Pattern.compile("(?m)^([ \\t]*(?:local|host)[^#\\n]*[ \\t])trust\\b");
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final String SHARED = generate();

    /** The files of the open servers with the shared password, oldest first. Guarded by itself. */
    private static final List<Path> SHARED_FILES = new ArrayList<>();

    final Path file;
    final String text;

    /** Whether the file had this password already. */
    final boolean wasKept;

    private final boolean shared;

    /** @throws EmbeddedStartException if the file is another program's */
    PostgresPassword(Path file, boolean shared) {
        Optional<String> kept = read(file);
        this.file = file;
        this.shared = shared;
        this.text = shared ? SHARED : kept.orElseGet(PostgresPassword::generate);
        this.wasKept = kept.equals(Optional.of(text));
    }

    /** Replaces the file in one step, so that a kill leaves the old or the new one. */
    void write(int port) {
        String lines = shared
                ? "*:*:*:*:" + text + "\n"
                : "127.0.0.1:%1$s:*:*:%2$s\nlocalhost:%1$s:*:*:%2$s\n".formatted(port, text);
        Path next = file.resolveSibling(file.getFileName() + ".new");
        try {
            Files.deleteIfExists(next);
            Files.writeString(Directories.createPrivateFile(next), lines);
            if (shared) {
                // A standby reads it to reach its primary.
                PostgresCommand.handOverFile(next);
            }
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new EmbeddedStartException("Cannot write PostgreSQL's password to " + file + ": " + e, e);
        }
        synchronized (SHARED_FILES) {
            if (shared && !SHARED_FILES.contains(file)) {
                SHARED_FILES.removeIf(Files::notExists);
                SHARED_FILES.add(file);
                System.setProperty(DRIVER_PROPERTY, SHARED_FILES.getFirst().toString());
            }
        }
    }

    /** Stops leading the driver to the file, which may be deleted now. */
    void release() {
        synchronized (SHARED_FILES) {
            if (!SHARED_FILES.remove(file)) {
                return;
            }
            if (SHARED_FILES.isEmpty()) {
                System.clearProperty(DRIVER_PROPERTY);
            } else {
                System.setProperty(DRIVER_PROPERTY, SHARED_FILES.getFirst().toString());
            }
        }
    }

    /**
     * Returns the statement that gives this password to the superuser. Roles get it too if they have no password, and
     * would be locked out, or if they had the superuser's.
     */
    String statement() {
        return ("UPDATE pg_authid SET rolpassword = '%s' WHERE rolcanlogin AND (rolpassword IS NULL"
                        + " OR rolpassword = (SELECT rolpassword FROM pg_authid WHERE rolname = 'postgres'))\n")
                .formatted(verifier());
    }

    /** Makes each rule of {@code pg_hba.conf} that admits without a password ask for one. Keeps the other rules. */
    static void requireIn(Path data) {
        Path rules = data.resolve("pg_hba.conf");
        Path next = data.resolve("pg_hba.conf.new");
        try {
            Matcher trust = TRUST.matcher(Files.readString(rules, StandardCharsets.ISO_8859_1));
            if (trust.find()) {
                // The copy keeps the owner, who may be nobody.
                Files.copy(rules, next, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.COPY_ATTRIBUTES);
                Files.writeString(
                        next,
                        trust.replaceAll("$1scram-sha-256"),
                        StandardCharsets.ISO_8859_1,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.DSYNC);
                Files.move(next, rules, StandardCopyOption.ATOMIC_MOVE);
            }
        } catch (IOException e) {
            throw new EmbeddedStartException("Cannot require a password in " + rules + ": " + e, e);
        }
    }

    /** Returns the form in which PostgreSQL stores a password (RFC 5803), so that no statement or log has the password. */
    private String verifier() {
        // The iterations are most of what a password adds to each login, and the shared one meets only known clients.
        int iterations = shared ? 1 : ITERATIONS;
        byte[] salt = randomBytes();
        try {
            byte[] salted = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                    .generateSecret(new PBEKeySpec(text.toCharArray(), salt, iterations, 256))
                    .getEncoded();
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(salted, "HmacSHA256"));
            byte[] storedKey =
                    MessageDigest.getInstance("SHA-256").digest(mac.doFinal("Client Key".getBytes(US_ASCII)));
            Base64.Encoder base64 = Base64.getEncoder();
            return "SCRAM-SHA-256$%s:%s$%s:%s"
                    .formatted(
                            iterations,
                            base64.encodeToString(salt),
                            base64.encodeToString(storedKey),
                            base64.encodeToString(mac.doFinal("Server Key".getBytes(US_ASCII))));
        } catch (GeneralSecurityException e) {
            throw new EmbeddedStartException("This JVM cannot compute PostgreSQL's password: " + e, e);
        }
    }

    private static Optional<String> read(Path file) {
        try {
            String lines = Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
            Matcher line = LINE.matcher(lines);
            if (line.find()) {
                return Optional.of(line.group(1));
            }
            if (lines.trim().isEmpty()) {
                return Optional.empty();
            }
        } catch (IOException e) {
            throw new EmbeddedStartException("Cannot read PostgreSQL's password from " + file + ": " + e, e);
        }
        throw new EmbeddedStartException(
                file + " was not written by Tailrace. Move it away, and the next start generates a new password.");
    }

    private static String generate() {
        return HexFormat.of().formatHex(randomBytes());
    }

    private static byte[] randomBytes() {
        byte[] bytes = new byte[16];
        RANDOM.nextBytes(bytes);
        return bytes;
    }
}
