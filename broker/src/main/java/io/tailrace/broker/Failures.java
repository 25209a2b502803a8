package io.tailrace.broker;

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
 * What something thrown means, whatever threw it: PostgreSQL's driver by {@link SqlStates}, Kafka's clients, or the machine.
 *
 * <table>
 * <caption>error to kind</caption>
 * <tr><th>error</th><th>kind</th></tr>
 * <tr><td>Kafka refuses a record: too large, timestamp out of bounds, validation of its topic</td><td>{@link FailureKind#ROW}</td></tr>
 * <tr><td>Kafka refuses a login, a right, a topic, a setting or a version</td><td>{@link FailureKind#OPERATOR}</td></tr>
 * <tr><td>every other error of Kafka's clients</td><td>{@link FailureKind#PASSING}</td></tr>
 * <tr><td>a file cannot be read or written; a library cannot be loaded</td><td>{@link FailureKind#OPERATOR}</td></tr>
 * <tr><td>every other {@link IOException}</td><td>{@link FailureKind#PASSING}</td></tr>
 * </table>
 */
public final class Failures {

    private static final List<Class<? extends Throwable>> OF_A_RECORD = List.of(
            RecordTooLargeException.class,
            RecordBatchTooLargeException.class,
            InvalidTimestampException.class,
            InvalidRecordException.class,
            UnsupportedForMessageFormatException.class,
            SerializationException.class);

    private static final List<Class<? extends Throwable>> FOR_AN_OPERATOR = List.of(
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

    private Failures() {}

    /** The kind of an error, by the outermost of its causes that has one; none of one that no table knows, such as a bug. */
    public static Optional<FailureKind> kindOf(Throwable error) {
        List<Throwable> chain = causes(error).toList();
        // A KafkaException often only wraps what says more.
        Optional<FailureKind> special =
                chain.stream().flatMap(cause -> specialKind(cause).stream()).findFirst();
        return special.isPresent()
                ? special
                : chain.stream().anyMatch(cause -> cause instanceof KafkaException || cause instanceof IOException)
                        ? Optional.of(FailureKind.PASSING)
                        : Optional.empty();
    }

    /** Whether only an operator can end it. */
    public static boolean needsOperator(Throwable error) {
        return kindOf(error).filter(FailureKind.OPERATOR::equals).isPresent();
    }

    /** The error and its causes, outermost first, each once: an exception may be its own cause at any distance. */
    public static Stream<Throwable> causes(Throwable error) {
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        return Stream.iterate(error, cause -> cause != null && seen.add(cause), Throwable::getCause);
    }

    private static Optional<FailureKind> specialKind(Throwable cause) {
        if (cause instanceof SQLException sql) {
            return SqlStates.kindOf(sql.getSQLState());
        }
        if (OF_A_RECORD.stream().anyMatch(kind -> kind.isInstance(cause))) {
            return Optional.of(FailureKind.ROW);
        }
        boolean operator = cause instanceof FileSystemException
                || cause instanceof LinkageError
                || (cause instanceof KafkaErrors.ClientNotMade client && client.needsOperator)
                || FOR_AN_OPERATOR.stream().anyMatch(kind -> kind.isInstance(cause));
        return operator ? Optional.of(FailureKind.OPERATOR) : Optional.empty();
    }
}
