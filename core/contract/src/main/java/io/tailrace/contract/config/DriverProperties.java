package io.tailrace.contract.config;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Validates the PostgreSQL JDBC driver properties configured under {@code source.properties}. */
public final class DriverProperties {

    /** A class named here may read further properties, which the driver does not know. */
    private static final Set<String> PLUG_INS =
            names("authenticationPluginClassName sslfactory sslhostnameverifier sslpasswordcallback");

    private static final Set<String> ALLOWED = names("""
            assumeMinServerVersion cancelSignalTimeout channelBinding classLoaderStrategy connectExecutor connectExecutorArg
            connectTimeout currentSchema databaseMetadataCacheFields databaseMetadataCacheFieldsMiB escapeSyntaxCallMode
            flushCacheOnDdl groupStartupParameters gssEncMode gsslib gssResponseTimeout gssUseDefaultCreds hostRecheckSeconds
            jaasApplicationName jaasLogin kerberosServerName localSocketAddress loggerFile loggerLevel loginTimeout
            logUnclosedConnections maxSendBufferSize options pemKeyAlgorithm preparedStatementCacheQueries
            preparedStatementCacheSizeMiB prepareThreshold protocolVersion quoteReturningIdentifiers receiveBufferSize requireAuth
            scramMaxIterations sendBufferSize sslfactoryarg sslNegotiation sslResponseTimeout sspiServiceClass tcpNoDelay useSpnego
            xmlFactoryFactory""");

    /** Forbidden properties, grouped by the reason shown to the user. */
    private static final Map<String, Set<String>> FORBIDDEN_BY_REASON = Map.of(
            "use the setting of the same name, one level up",
                    names("user password sslmode sslrootcert sslcert sslkey sslpassword"),
            "use the setting sslmode", names("ssl"),
            "the settings host, port and database choose the server",
                    names("PGHOST PGPORT PGDBNAME service loadBalanceHosts targetServerType"),
            "Tailrace finds its sessions by their names", names("ApplicationName"),
            "the detail of an error would show payloads in the log", names("logServerErrorDetail"),
            "Tailrace sets it to detect and end connections that hang",
                    names("socketFactory socketFactoryArg socketTimeout queryTimeout tcpKeepAlive"),
            "it changes the transactions that exactly-once handling relies on",
                    names("autosave cleanupSavepoints preferQueryMode readOnly readOnlyMode replication"),
            "it changes how Tailrace's statements and results are transferred", names("""
                    adaptiveFetch adaptiveFetchMaximum adaptiveFetchMinimum allowEncodingChanges binaryTransfer binaryTransferDisable
                    binaryTransferEnable convertBooleanToNumeric defaultRowFetchSize disableColumnSanitiser hideUnprivilegedObjects
                    maxResultBuffer reWriteBatchedInserts reWriteBatchedInsertsSize stringtype unknownLength"""));

    private DriverProperties() {}

    /** Returns all known property names, allowed or forbidden. */
    public static List<String> knownNames() {
        return Stream.concat(Stream.of(PLUG_INS, ALLOWED), FORBIDDEN_BY_REASON.values().stream())
                .flatMap(Set::stream)
                .toList();
    }

    /**
     * Returns why a property is rejected, or empty if it is allowed.
     *
     * @param configured the names of all configured properties
     */
    public static Optional<String> validate(String name, Set<String> configured) {
        for (Map.Entry<String, Set<String>> forbidden : FORBIDDEN_BY_REASON.entrySet()) {
            if (forbidden.getValue().stream().anyMatch(name::equalsIgnoreCase)) {
                return Optional.of("cannot be set here: " + forbidden.getKey());
            }
        }
        if (ALLOWED.contains(name) || configured.stream().anyMatch(PLUG_INS::contains)) {
            return Optional.empty();
        }
        return Optional.of("is not a property of the PostgreSQL JDBC driver"
                + knownNames().stream()
                        .filter(name.replaceAll("[-_]", "")::equalsIgnoreCase)
                        .findFirst()
                        .map(suggestion -> "; did you mean " + suggestion + "?")
                        .orElse(""));
    }

    private static Set<String> names(String text) {
        return Set.of(text.split("\\s+"));
    }
}
