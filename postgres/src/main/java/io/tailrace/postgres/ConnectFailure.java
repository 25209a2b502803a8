package io.tailrace.postgres;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.failure.SqlStates;
import io.tailrace.contract.name.TableNames;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.GT;
import org.postgresql.util.PSQLException;

/**
 * Thrown when a PostgreSQL connection cannot be opened; the message gives the cause and the fix. The driver and
 * PgBouncer report many rejected logins as connection errors (class 08). Those get SQLSTATE 28000, so that {@link
 * SqlStates} does not classify them as outages.
 */
public final class ConnectFailure extends SQLException {

    private static final long serialVersionUID = 1L;

    private static final String REFUSED = "28000";
    private static final String PASSWORD =
            "check source.user and source.password; a ${file:…} is read at each login, other values at a restart";
    private static final String CLIENT_KEY =
            "check source.sslcert, source.sslkey and source.sslpassword; a PEM key must be unencrypted PKCS#8 in a file of mode 0600";
    private static final String DIRECT =
            "give the engine PostgreSQL's own address in source.host and source.port; the other parts may use the pooler";

    private final String reason;
    private boolean pooler;

    private ConnectFailure(SourceConfig source, String reason, String state, @Nullable Throwable cause) {
        super("PostgreSQL at %s:%s %s".formatted(source.host(), source.port(), reason), state, cause);
        this.reason = reason;
    }

    /** Finds a connect failure in an error's cause chain. */
    public static Optional<ConnectFailure> in(Throwable error) {
        return causes(error)
                .filter(ConnectFailure.class::isInstance)
                .map(ConnectFailure.class::cast)
                .findFirst();
    }

    /** The message without the server's address. */
    public String reason() {
        return reason;
    }

    /** Whether the failure persists until an operator fixes it. */
    public boolean needsOperator() {
        return SqlStates.kindOf(getSQLState()).orElse(null) == FailureKind.OPERATOR;
    }

    /** Whether an engine's session was refused because the address is a pooler's. */
    public boolean isPooler() {
        return pooler;
    }

    static ConnectFailure pooler(SourceConfig source, String evidence) {
        ConnectFailure failure = new ConnectFailure(
                source,
                "is a pooler that the engine cannot use: %s. Fix: %s".formatted(evidence, DIRECT),
                REFUSED,
                null);
        failure.pooler = true;
        return failure;
    }

    static ConnectFailure unusable(SourceConfig source, String why) {
        return new ConnectFailure(source, "cannot be used: " + why, REFUSED, null);
    }

    static ConnectFailure refused(SourceConfig source, String user, SQLException error, String fix) {
        String state = Objects.requireNonNullElse(error.getSQLState(), "");
        String who = fromServer(error) ? "refuses user " + user : "cannot be used";
        return new ConnectFailure(
                source,
                "%s: %s. Fix: %s".formatted(who, words(error), fix),
                SqlStates.kindOf(state).orElse(null) == FailureKind.OPERATOR ? state : REFUSED,
                error);
    }

    static ConnectFailure of(SourceConfig source, String user, SQLException error) {
        String words = words(error);
        String state = Objects.requireNonNullElse(error.getSQLState(), "08001");
        if (words.contains("unsupported startup parameter: replication")) {
            return pooler(source, words);
        }
        String fix = fromServer(error) ? fixForServer(state, words, source, user) : fixForDriver(state, words, error);
        if (fix != null) {
            return refused(source, user, error, fix);
        }
        String reason;
        if (has(error, UnknownHostException.class)) {
            reason = "is not found: the name cannot be resolved. Check source.host and the name service";
        } else if (fromServer(error)) {
            reason = "reports: " + words
                    + (state.equals("53300") ? ". Fix: raise that limit, or lower executor.workers" : "");
        } else {
            boolean silent = state.equals("08001")
                    && (has(error, IOException.class) || says(error, "Connection attempt timed out."));
            reason = silent ? "does not answer. Is it running?" : "did not complete the login: " + words;
        }
        return new ConnectFailure(source, reason, state, error);
    }

    /** Also matches message texts, because PgBouncer uses one SQLSTATE for all errors and does not translate them. */
    private static @Nullable String fixForServer(String state, String words, SourceConfig source, String user) {
        if (state.equals("3D000") || words.contains("no such database")) {
            return "correct source.database, or create the database";
        }
        if (state.equals("42501")) {
            return "run GRANT CONNECT ON DATABASE %s TO %s"
                    .formatted(TableNames.quoted(source.database()), TableNames.quoted(user));
        }
        if (state.equals("55000")) {
            return "run ALTER DATABASE %s ALLOW_CONNECTIONS true".formatted(TableNames.quoted(source.database()));
        }
        if (words.contains("pg_hba.conf") || words.contains("SSL required")) {
            return "allow this host, user and database in pg_hba.conf; if only TLS is allowed, set source.sslmode to require or higher";
        }
        if (words.contains("certificate")) {
            return CLIENT_KEY;
        }
        if (state.equals("28P01") || words.contains("authentication failed") || words.contains("no such user")) {
            return PASSWORD;
        }
        if (state.startsWith("28")) {
            return "check source.user: the role must exist and have LOGIN";
        }
        if (words.contains("unsupported startup parameter")) {
            return "remove it from source.properties, or add it to the pooler's ignore_startup_parameters";
        }
        return state.startsWith("42") || state.startsWith("22")
                ? "check source.properties.options and the JVM's time zone"
                : null;
    }

    private static @Nullable String fixForDriver(String state, String words, SQLException error) {
        if (words.contains("PgjdbcHostnameVerifier")) {
            return "set source.host to a name in the server's certificate, or source.sslmode to verify-ca";
        }
        if (words.matches(".*(SSL key|SSL certificate|private key|KeyManager|keystore).*")
                || (has(error, SSLException.class) && words.matches(".*fatal alert: \\w*(certificate|unknown_ca).*"))) {
            return CLIENT_KEY;
        }
        if (has(error, CertificateException.class) || has(error, FileNotFoundException.class)) {
            return "set source.sslrootcert to the PEM file of the authority that signed the server's certificate, which must not have expired";
        }
        if (state.equals("08004") && says(error, "The server does not support SSL.")) {
            return "turn on ssl in the server, or lower source.sslmode";
        }
        if (state.equals("08004") && words.toLowerCase(Locale.ROOT).contains("passwor")) {
            return PASSWORD;
        }
        boolean misconfigured = state.equals("08004")
                || words.matches("Invalid \\w+ value.*")
                || state.startsWith("22")
                || has(error, GeneralSecurityException.class)
                || has(error, ReflectiveOperationException.class);
        return misconfigured ? "check source.password, source.properties and the source.ssl keys" : null;
    }

    private static boolean fromServer(SQLException error) {
        return error instanceof PSQLException driver && driver.getServerErrorMessage() != null;
    }

    /** Compares the message with the driver's translation of an English text. */
    private static boolean says(SQLException error, String english) {
        return GT.tr(english).equals(error.getMessage());
    }

    private static boolean has(Throwable error, Class<? extends Throwable> type) {
        return causes(error).anyMatch(type::isInstance);
    }

    private static String words(Throwable error) {
        return causes(error)
                .map(Throwable::getMessage)
                .filter(Objects::nonNull)
                .map(message -> message.replaceAll("\\s+", " ").replaceFirst("\\.$", ""))
                .reduce((said, more) -> said.contains(more) ? said : said + ": " + more)
                .orElse(error.toString());
    }

    private static Stream<Throwable> causes(Throwable error) {
        return Stream.iterate(error, Objects::nonNull, Throwable::getCause).limit(10);
    }
}
