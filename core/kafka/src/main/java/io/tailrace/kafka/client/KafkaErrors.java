package io.tailrace.kafka.client;

import io.tailrace.contract.config.KafkaConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.security.auth.login.LoginException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.IllegalSaslStateException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.apache.kafka.common.errors.UnsupportedSaslMechanismException;

/** Turns Kafka client exceptions into messages that give the cause and the setting or command that fixes it. */
public final class KafkaErrors {

    private static final String ANY_OPERATION = "<see docs/run/rights.md>";
    private static final Pattern SECRET_OPTION =
            Pattern.compile("(?i)(?:password|secret)\\w*\\s*=\\s*[\"']?([^\"';]+)");

    /**
     * The login failures that waiting does not mend: a token endpoint that rejects the client (RFC 6749, 5.2), and for
     * Kerberos a missing key, an unknown principal or a wrong key. A proxy may answer 403 or 404 during an outage.
     */
    private static final Pattern REJECTED_LOGIN = Pattern.compile(
            "response code 40[01] |asked for a password|Client not found in Kerberos|Pre-authentication information");

    private static final String CAUSED_BY = "Caused by: ";

    /** Thrown when a Kafka client cannot be created. Has no cause, because Kafka's messages may quote secrets. */
    static final class ClientCreationException extends KafkaException {
        private static final long serialVersionUID = 1L;

        final boolean needsOperator;

        ClientCreationException(String message, boolean needsOperator) {
            super(message);
            this.needsOperator = needsOperator;
        }
    }

    private KafkaErrors() {}

    /**
     * Describes an error for health checks and logs. After a timeout, probes the bootstrap servers, which may take
     * seconds.
     */
    public static String describe(Throwable error, KafkaConfig kafka) {
        return describe(error, kafka, ANY_OPERATION);
    }

    /**
     * Describes an error of a known operation.
     *
     * @param operation the topic operation, as {@code kafka-acls.sh} names it
     */
    public static String describe(Throwable error, KafkaConfig kafka, String operation) {
        String reason = maskSecrets(rootMessage(error), kafka.currentProperties());
        if (FailureKinds.hasCause(error, ClientCreationException.class)) {
            return reason;
        }
        if (FailureKinds.hasCause(error, TimeoutException.class)) {
            Optional<ListenerProbe.Diagnosis> diagnosis = ListenerProbe.diagnose(kafka);
            boolean mayBeSlow =
                    diagnosis.filter(ListenerProbe.Diagnosis::mayBeSlow).isPresent();
            return (mayBeSlow ? "Kafka does not answer in time: " : "Kafka does not answer: ")
                    + reason
                    + diagnosis.map(found -> ". " + found.text()).orElse("");
        }
        return (FailureKinds.needsOperator(error) ? "Kafka cannot be used: " : "A call to Kafka failed: ")
                + reason
                + advice(error, kafka.bootstrapServers(), operation);
    }

    /** Like {@link #describe(Throwable, KafkaConfig)}, and asks a running cluster why a part's start has timed out. */
    public static String describeAtStart(Throwable error, KafkaConfig kafka) {
        return FailureKinds.hasCause(error, TimeoutException.class)
                ? ReplicationCheck.findAfterTimeout(kafka)
                        .map(ReplicationCheck.TooFewBrokers::text)
                        .orElseGet(() -> describe(error, kafka))
                : describe(error, kafka);
    }

    /** Returns the fix as a message suffix, for callers without the configuration; empty if no fix is known. */
    public static String advice(Throwable error) {
        return advice(error, "<broker>", ANY_OPERATION);
    }

    /**
     * Returns a sentence with the command that grants a missing ACL.
     *
     * @param resource such as {@code --topic orders}
     */
    public static String grantAdvice(String servers, String operation, String resource) {
        return "Grant it: kafka-acls.sh --bootstrap-server %s --add --allow-principal User:<of this process> --operation %s %s"
                .formatted(servers, operation, resource);
    }

    static KafkaException creationFailure(KafkaException error, Map<String, Object> settings) {
        String reason = maskSecrets(rootMessage(error), settings);
        boolean needsOperator = true;
        if (reason.startsWith("Unknown host in bootstrap.servers")) {
            reason = reason.replace("bootstrap.servers", "kafka.bootstrap-servers") + ". Check the name and DNS";
            needsOperator = false;
        } else if (reason.contains("No resolvable bootstrap")) {
            reason = "no host of kafka.bootstrap-servers (%s) can be resolved. Check the names and DNS"
                    .formatted(settings.get("bootstrap.servers"));
            needsOperator = false;
        } else if (KafkaSecurityValidator.protocol(settings).startsWith("SASL")
                && settings.get(KafkaSecurityValidator.JAAS) instanceof String jaas
                && KafkaSecurityValidator.loginEntry(new Password(jaas)).isEmpty()) {
            reason = "kafka.properties.sasl.jaas.config is not a valid JAAS entry";
        } else if (FailureKinds.hasCause(error, LoginException.class)) {
            reason = lastCause(reason) + ". Check kafka.properties.sasl.* and the server that issues tokens or tickets";
            needsOperator = REJECTED_LOGIN.matcher(reason).find();
        } else if (FailureKinds.needsOperator(error) || !FailureKinds.hasCause(error, IOException.class)) {
            reason += ". Check kafka.properties";
        } else {
            needsOperator = false;
        }
        return new ClientCreationException("A Kafka client cannot be created: " + reason, needsOperator);
    }

    static KafkaException creationTimeout(Duration waited) {
        return new ClientCreationException(
                "A Kafka client cannot be created: DNS or the server that issues tokens or tickets has not answered within %s s"
                        .formatted(waited.toSeconds()),
                false);
    }

    /** Whether the error says that no client can be created until an operator corrects its settings. */
    public static boolean rejectsSettings(Throwable error) {
        return error instanceof ClientCreationException creation && creation.needsOperator;
    }

    /** The JDK puts the whole stack trace of a login module's unchecked exception into its message. */
    private static String lastCause(String message) {
        return message.lines()
                .filter(line -> line.startsWith(CAUSED_BY))
                .reduce((_, inner) -> inner)
                .map(line -> line.substring(CAUSED_BY.length()))
                .orElseGet(() -> message.lines().findFirst().orElse(""));
    }

    /** Returns the innermost message without its final period. */
    public static String rootMessage(Throwable error) {
        return FailureKinds.causes(error)
                .flatMap(cause -> Stream.ofNullable(cause.getMessage()))
                .reduce((_, inner) -> inner)
                .orElse(error.toString())
                .replaceFirst("\\.$", "");
    }

    static String maskSecrets(String message, Map<String, ?> properties) {
        List<String> secrets = new ArrayList<>();
        properties.forEach((name, value) -> {
            if (value instanceof String text && name.matches(".*(password|secret|passphrase|\\.key|jaas\\.config)")) {
                secrets.add(text);
                SECRET_OPTION.matcher(text).results().forEach(option -> secrets.add(option.group(1)));
            }
        });
        String masked = message;
        for (String secret : secrets) {
            // Whole words only: a password may be equal to a part of a topic's name.
            masked = secret.isBlank()
                    ? masked
                    : masked.replaceAll("(?<![\\w.-])" + Pattern.quote(secret) + "(?![.-]?\\w)", "***");
        }
        return masked;
    }

    private static String advice(Throwable error, String servers, String operation) {
        if (FailureKinds.hasCause(error, SslAuthenticationException.class)) {
            return ". " + tlsAdvice(rootMessage(error));
        }
        if (FailureKinds.hasCause(error, UnsupportedSaslMechanismException.class)) {
            return ". Check kafka.properties.sasl.mechanism";
        }
        if (FailureKinds.hasCause(error, IllegalSaslStateException.class)) {
            return ". The listener expects no SASL login: check kafka.properties.security.protocol";
        }
        if (FailureKinds.hasCause(error, AuthenticationException.class)) {
            return RefusedLogins.isKnownLimit(error)
                    ? ". The brokers limit the logins per second: start fewer processes at once, or use larger brokers"
                    : ". Check the credentials in kafka.properties.sasl.jaas.config, unless the brokers limit logins";
        }
        return FailureKinds.causes(error)
                .filter(AuthorizationException.class::isInstance)
                .findFirst()
                .filter(denied -> !(denied instanceof ExplainedTopicAuthorizationException))
                .map(denied -> ". " + authorizationAdvice(denied, servers, operation))
                .orElse("");
    }

    /** An authorization error whose message already names the missing grants. */
    public static final class ExplainedTopicAuthorizationException extends TopicAuthorizationException {

        private static final long serialVersionUID = 1L;

        public ExplainedTopicAuthorizationException(String message, Set<String> topics) {
            super(message, topics);
        }
    }

    private static String tlsAdvice(String reason) {
        if (reason.matches("(?s).*No (subject alternative|name matching).*")) {
            return "The broker's certificate is for another host: check kafka.bootstrap-servers and the broker's advertised.listeners";
        }
        if (reason.contains("Received fatal alert")) {
            return "The broker refuses the TLS handshake: check the client certificate in kafka.properties.ssl.keystore.location, and ssl.enabled.protocols";
        }
        return "The broker's certificate must be valid, and its authority must be in kafka.properties.ssl.truststore.location";
    }

    private static String authorizationAdvice(Throwable denied, String servers, String operation) {
        if (denied instanceof TopicAuthorizationException topics) {
            Set<String> names = new TreeSet<>(topics.unauthorizedTopics());
            return grantAdvice(
                    servers, operation, "--topic " + (names.isEmpty() ? "<topic>" : String.join(" --topic ", names)));
        }
        String prefixed = "<namespace> --resource-pattern-type prefixed";
        if (denied instanceof GroupAuthorizationException group) {
            return grantAdvice(servers, "Read", "--group " + Objects.requireNonNullElse(group.groupId(), prefixed));
        }
        return denied instanceof TransactionalIdAuthorizationException
                ? grantAdvice(servers, "Write", "--transactional-id " + prefixed)
                : "The rights of each part are listed in docs/run/rights.md";
    }
}
