package io.tailrace.kafka.client;

import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.failure.SqlStates;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.sql.SQLException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InconsistentGroupProtocolException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidGroupIdException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.InvalidSessionTimeoutException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.InvalidTxnTimeoutException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.errors.UnsupportedForMessageFormatException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/**
 * Classifies Kafka, JDBC and I/O exceptions as transient, caused by a row, or requiring an operator. SQL errors are
 * classified by {@link SqlStates}.
 *
 * <table>
 * <caption>Classification</caption>
 * <tr><th>error</th><th>kind</th></tr>
 * <tr><td>Kafka rejects a record's size, timestamp or content</td><td>{@link FailureKind#ROW}</td></tr>
 * <tr><td>Kafka rejects a login, access, topic, setting or version</td><td>{@link FailureKind#OPERATOR}</td></tr>
 * <tr><td>any other Kafka client error</td><td>{@link FailureKind#TRANSIENT}</td></tr>
 * <tr><td>a file system or linkage error</td><td>{@link FailureKind#OPERATOR}</td></tr>
 * <tr><td>any other {@link IOException}</td><td>{@link FailureKind#TRANSIENT}</td></tr>
 * </table>
 */
public final class FailureKinds {

    private static final List<Class<? extends Throwable>> RECORD_ERRORS = List.of(
            RecordTooLargeException.class,
            RecordBatchTooLargeException.class,
            InvalidTimestampException.class,
            InvalidRecordException.class,
            UnsupportedForMessageFormatException.class,
            SerializationException.class);

    private static final List<Class<? extends Throwable>> OPERATOR_ERRORS = List.of(
            AuthenticationException.class,
            AuthorizationException.class,
            SecurityDisabledException.class,
            ConfigException.class,
            InvalidConfigurationException.class,
            InvalidGroupIdException.class,
            InvalidPartitionsException.class,
            InvalidReplicaAssignmentException.class,
            InvalidReplicationFactorException.class,
            InvalidRequestException.class,
            InvalidSessionTimeoutException.class,
            InvalidTopicException.class,
            InvalidTxnTimeoutException.class,
            InconsistentGroupProtocolException.class,
            PolicyViolationException.class,
            UnsupportedVersionException.class);

    private FailureKinds() {}

    /** Returns the kind of the outermost classified cause; empty for an unknown error, such as a bug. */
    public static Optional<FailureKind> kindOf(Throwable error) {
        List<Throwable> chain = causes(error).toList();
        // A KafkaException often only wraps a more specific cause.
        Optional<FailureKind> specific =
                chain.stream().flatMap(cause -> specificKind(cause).stream()).findFirst();
        return specific.isPresent()
                ? specific
                : chain.stream().anyMatch(cause -> cause instanceof KafkaException || cause instanceof IOException)
                        ? Optional.of(FailureKind.TRANSIENT)
                        : Optional.empty();
    }

    public static boolean needsOperator(Throwable error) {
        return kindOf(error).filter(FailureKind.OPERATOR::equals).isPresent();
    }

    /** Returns the error and its causes, outermost first. Stops at a cycle in the cause chain. */
    public static Stream<Throwable> causes(Throwable error) {
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        return Stream.iterate(error, cause -> cause != null && seen.add(cause), Throwable::getCause);
    }

    /** Whether the error or one of its causes has the given type. */
    public static boolean hasCause(Throwable error, Class<? extends Throwable> type) {
        return causes(error).anyMatch(type::isInstance);
    }

    private static Optional<FailureKind> specificKind(Throwable cause) {
        if (cause instanceof SQLException sql) {
            return SqlStates.kindOf(sql.getSQLState());
        }
        if (RECORD_ERRORS.stream().anyMatch(kind -> kind.isInstance(cause))) {
            return Optional.of(FailureKind.ROW);
        }
        boolean operator = cause instanceof FileSystemException
                || cause instanceof LinkageError
                || (cause instanceof KafkaErrors.ClientCreationException client && client.needsOperator)
                || OPERATOR_ERRORS.stream().anyMatch(kind -> kind.isInstance(cause));
        return operator ? Optional.of(FailureKind.OPERATOR) : Optional.empty();
    }
}
