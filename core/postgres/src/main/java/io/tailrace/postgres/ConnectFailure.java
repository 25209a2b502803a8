package io.tailrace.postgres;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.failure.SqlStates;
import io.tailrace.contract.name.TableNames;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.sql.SQLException;
import java.util.List;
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

    private static final String INVALID_AUTHORIZATION = "28000";
    private static final String PASSWORD_FIX =
            "check source.user and source.password; a ${file:…} or a DataSource is read at each login, other values at a restart";
    private static final String CLIENT_KEY_FIX =
            "check source.sslcert, source.sslkey and source.sslpassword; a PEM key must be unencrypted PKCS#8 in a file of mode 0600."
                    + " Convert another with openssl pkcs8 -topk8 -nocrypt";
    private static final String ZONE_FIX =
            "if the server does not know the JVM's time zone, update the server's time zone data or set -Duser.timezone;"
                    + " otherwise check source.properties.options";
    private static final String POOLER_FIX =
            "give the engine PostgreSQL's own address in source.host and source.port; the other parts may use the pooler";
    private static final String NO_TLS_FIX =
            "turn on ssl in the server, and name its authority's PEM file in source.sslrootcert unless the JVM trusts it;"
                    + " or, on a network that you trust, set source.sslmode to disable";
    private static final String AUTHORITY_FIX =
            "set source.sslrootcert to the PEM file of the authority that signed the server's certificate, which must not have"
                    + " expired; or, on a network that you trust, set source.sslmode to require instead";
    private static final String HOST_NAME_FIX =
            "set source.host to a name in the server's certificate; or name its authority's PEM file in source.sslrootcert,"
                    + " and set source.sslmode to verify-ca";

    private final String reason;
    private boolean pooler;
    private boolean unverified;

    private ConnectFailure(SourceConfig source, String reason, String state, @Nullable Throwable cause) {
        super("PostgreSQL at %s:%s %s".formatted(source.host(), source.port(), reason), state, cause);
        this.reason = reason;
    }

    /** Finds a connect failure in an error's cause chain. */
    public static Optional<ConnectFailure> findIn(Throwable error) {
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

    /** Whether the server has not proved who it is, and so has got no login. */
    public boolean isUnverified() {
        return unverified;
    }

    static ConnectFailure pooler(SourceConfig source, String evidence) {
        ConnectFailure failure = new ConnectFailure(
                source,
                "is a pooler that the engine cannot use: %s. Fix: %s".formatted(evidence, POOLER_FIX),
                INVALID_AUTHORIZATION,
                null);
        failure.pooler = true;
        return failure;
    }

    static ConnectFailure unusable(SourceConfig source, String detail) {
        return new ConnectFailure(source, "cannot be used: " + detail, INVALID_AUTHORIZATION, null);
    }

    static ConnectFailure refused(SourceConfig source, String user, SQLException error, String fix) {
        String state = Objects.requireNonNullElse(error.getSQLState(), "");
        String summary = fromServer(error) ? "refuses user " + user : "cannot be used";
        return new ConnectFailure(
                source,
                "%s: %s. Fix: %s".formatted(summary, errorText(error), fix),
                SqlStates.kindOf(state).orElse(null) == FailureKind.OPERATOR ? state : INVALID_AUTHORIZATION,
                error);
    }

    static ConnectFailure of(SourceConfig source, String user, String password, SQLException error) {
        String errorText = errorText(error);
        String state = Objects.requireNonNullElse(error.getSQLState(), "08001");
        if (errorText.contains("unsupported startup parameter: replication")) {
            return pooler(source, errorText);
        }
        if (JvmTimeZone.isRefusedZone(error)) {
            return refused(source, user, error, ZONE_FIX);
        }
        String fix = fromServer(error)
                ? fixForServer(state, errorText, source, user)
                : fixForDriver(state, errorText, error);
        if (PASSWORD_FIX.equals(fix) && !password.equals(password.stripTrailing())) {
            fix =
                    "the password ends in white space, such as a blank last line of its file, which counts as a part of it; "
                            + fix;
        }
        if (fix != null) {
            ConnectFailure failure = refused(source, user, error, fix);
            failure.unverified =
                    List.of(NO_TLS_FIX, AUTHORITY_FIX, HOST_NAME_FIX).contains(fix);
            return failure;
        }
        String reason;
        if (hasCause(error, UnknownHostException.class)) {
            reason = "is not found: the name cannot be resolved. Check source.host and the name service";
        } else if (fromServer(error)) {
            reason = "reports: " + errorText
                    + (state.equals("53300") ? ". Fix: raise that limit, or lower executor.workers" : "");
        } else if (hasCause(error, SocketTimeoutException.class)
                || hasMessage(error, "Connection attempt timed out.")) {
            reason =
                    "does not answer in time. It or this machine may be overloaded, or a firewall drops the connection";
        } else {
            boolean unreachable = state.equals("08001") && hasCause(error, IOException.class);
            reason = unreachable ? "does not answer. Is it running?" : "did not complete the login: " + errorText;
        }
        return new ConnectFailure(source, reason, state, error);
    }

    /** Also matches message texts, because PgBouncer uses one SQLSTATE for all errors and does not translate them. */
    private static @Nullable String fixForServer(String state, String errorText, SourceConfig source, String user) {
        if (state.equals("3D000") || errorText.contains("no such database")) {
            return "correct source.database, or create the database";
        }
        if (state.equals("42501")) {
            return "run GRANT CONNECT ON DATABASE %s TO %s"
                    .formatted(TableNames.quoted(source.database()), TableNames.quoted(user));
        }
        if (state.equals("55000")) {
            return "run ALTER DATABASE %s ALLOW_CONNECTIONS true".formatted(TableNames.quoted(source.database()));
        }
        if (errorText.contains("pg_hba.conf") || errorText.contains("SSL required")) {
            return "allow this host, user and database in pg_hba.conf; if only TLS is allowed, set source.sslmode to require or higher";
        }
        if (errorText.contains("certificate")) {
            return CLIENT_KEY_FIX;
        }
        if (state.equals("28P01")
                || errorText.contains("authentication failed")
                || errorText.contains("no such user")) {
            return PASSWORD_FIX;
        }
        if (state.startsWith("28")) {
            return "check source.user, or the DataSource that supplies it: the role must exist and have LOGIN";
        }
        if (errorText.contains("unsupported startup parameter")) {
            return "remove it from source.properties, or add it to the pooler's ignore_startup_parameters";
        }
        return state.startsWith("42") || state.startsWith("22") ? "check source.properties.options" : null;
    }

    private static @Nullable String fixForDriver(String state, String errorText, SQLException error) {
        if (errorText.contains("PgjdbcHostnameVerifier")) {
            return HOST_NAME_FIX;
        }
        if (errorText.matches(".*(SSL key|SSL certificate|private key|KeyManager|keystore).*")
                || (hasCause(error, SSLException.class)
                        && errorText.matches(".*fatal alert: \\w*(certificate|unknown_ca).*"))) {
            return CLIENT_KEY_FIX;
        }
        if (hasCause(error, CertificateException.class) || hasCause(error, FileNotFoundException.class)) {
            return AUTHORITY_FIX;
        }
        if (state.equals("08004") && hasMessage(error, "The server does not support SSL.")) {
            return NO_TLS_FIX;
        }
        if (state.equals("08004") && errorText.toLowerCase(Locale.ROOT).contains("passwor")) {
            return PASSWORD_FIX;
        }
        boolean misconfigured = state.equals("08004")
                || errorText.matches("Invalid \\w+ value.*")
                || state.startsWith("22")
                || hasCause(error, GeneralSecurityException.class)
                || hasCause(error, ReflectiveOperationException.class);
        return misconfigured ? "check source.password, source.properties and the source.ssl keys" : null;
    }

    private static boolean fromServer(SQLException error) {
        return error instanceof PSQLException driver && driver.getServerErrorMessage() != null;
    }

    /** Compares the message with the driver's translation of an English text. */
    private static boolean hasMessage(SQLException error, String english) {
        return GT.tr(english).equals(error.getMessage());
    }

    private static boolean hasCause(Throwable error, Class<? extends Throwable> type) {
        return causes(error).anyMatch(type::isInstance);
    }

    private static String errorText(Throwable error) {
        return causes(error)
                .map(Throwable::getMessage)
                .filter(Objects::nonNull)
                .map(message -> message.replaceAll("\\s+", " ").replaceFirst("\\.$", ""))
                .reduce((joined, next) -> joined.contains(next) ? joined : joined + ": " + next)
                .orElse(error.toString());
    }

    private static Stream<Throwable> causes(Throwable error) {
        return Stream.iterate(error, Objects::nonNull, Throwable::getCause).limit(10);
    }
}
