package io.tailrace.contract.failure;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Classifies PostgreSQL errors by SQLSTATE.
 *
 * <table>
 * <caption>SQLSTATE to kind</caption>
 * <tr><th>state</th><th>meaning</th><th>kind</th></tr>
 * <tr><td>08xxx</td><td>connection lost or never made</td><td>{@link FailureKind#TRANSIENT}</td></tr>
 * <tr><td>25006</td><td>server is a standby, or read-only</td><td>{@link FailureKind#TRANSIENT}</td></tr>
 * <tr><td>53000, 53100, 53200, 53300</td><td>disk, memory, lock table or connections exhausted</td><td>{@link FailureKind#TRANSIENT}</td></tr>
 * <tr><td>57P01, 57P02, 57P03, 57P05</td><td>server shuts down, crashed, starts; idle session ended</td><td>{@link FailureKind#TRANSIENT}</td></tr>
 * <tr><td>58000, 58030</td><td>the server's operating system fails</td><td>{@link FailureKind#TRANSIENT}</td></tr>
 * <tr><td>40001, 40P01, 55P03</td><td>serialization failure, deadlock, lock not available</td><td>{@link FailureKind#CONFLICT}</td></tr>
 * <tr><td>25P03, 25P04, 57014</td><td>transaction or statement ran too long</td><td>{@link FailureKind#TIMEOUT}</td></tr>
 * <tr><td>28xxx, 3D000, 57P04</td><td>login refused, database missing or dropped</td><td>{@link FailureKind#OPERATOR}</td></tr>
 * <tr><td>42501</td><td>privilege missing</td><td>{@link FailureKind#OPERATOR}</td></tr>
 * <tr><td>55000, 55006, 55P02</td><td>a setting or an object is not in the state that is needed</td><td>{@link FailureKind#OPERATOR}</td></tr>
 * <tr><td>F0xxx, XX001, XX002</td><td>configuration file or data corrupted</td><td>{@link FailureKind#OPERATOR}</td></tr>
 * <tr><td>all else</td><td>the statement and its values</td><td>{@link FailureKind#ROW}</td></tr>
 * </table>
 *
 * <p>53400 reports a configured limit such as {@code temp_file_limit}. The same statement would exceed it again, so the
 * failure is attributed to the row.
 */
public final class SqlStates {

    private SqlStates() {}

    /** Returns the failure kind, or empty for an error without a SQLSTATE, which comes from the driver or a pool. */
    public static Optional<FailureKind> kindOf(@Nullable String sqlState) {
        return sqlState == null || sqlState.isEmpty() ? Optional.empty() : Optional.of(classify(sqlState));
    }

    private static FailureKind classify(String sqlState) {
        if (sqlState.startsWith("08")) {
            return FailureKind.TRANSIENT;
        }
        if (sqlState.startsWith("28") || sqlState.startsWith("F0")) {
            return FailureKind.OPERATOR;
        }
        return switch (sqlState) {
            case "25006", "53000", "53100", "53200", "53300", "57P01", "57P02", "57P03", "57P05", "58000", "58030" ->
                FailureKind.TRANSIENT;
            case "40001", "40P01", "55P03" -> FailureKind.CONFLICT;
            case "25P03", "25P04", "57014" -> FailureKind.TIMEOUT;
            case "3D000", "42501", "55000", "55006", "55P02", "57P04", "XX001", "XX002" -> FailureKind.OPERATOR;
            default -> FailureKind.ROW;
        };
    }
}
