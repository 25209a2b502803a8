package io.tailrace.contract.name;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/**
 * The name prefix that separates one application's Kafka and PostgreSQL resources from another's. Topic, slot,
 * publication, group, store and transactional id names are derived from it. A {@code source} parameter is the source's
 * name, by default its database name.
 *
 * @param value 1 to 40 characters, {@code [a-z][a-z0-9_-]*}; no dot, because a dot ends the namespace in a topic name
 */
public record Namespace(String value) {

    /** Keeps {@code <ns>.<subscription>.redelivery} well below Kafka's limit of 249 characters. */
    public static final int MAX_LENGTH = 40;

    private static final Pattern VALID_NAME = Pattern.compile("[a-z][a-z0-9_-]*");

    /** PostgreSQL: NAMEDATALEN - 1. */
    private static final int MAX_IDENTIFIER_LENGTH = 63;

    public Namespace {
        Objects.requireNonNull(value, "namespace");
        if (value.length() > MAX_LENGTH || !VALID_NAME.matcher(value).matches()) {
            throw new IllegalArgumentException(
                    "namespace '%s' must be 1 to %d characters of a-z, 0-9, '_' and '-', beginning with a letter"
                            .formatted(value, MAX_LENGTH));
        }
    }

    /** Returns the slot name {@code tailrace_<ns>_<source>}, sanitized and given a checksum if it would be illegal. */
    public String slot(String source) {
        return identifier(source);
    }

    /** Returns the publication name, which equals the slot name. */
    public String publication(String source) {
        return identifier(source);
    }

    /** The value of {@code ce_source} for the rows of a source: {@code <ns>/<source>}. */
    public String source(String source) {
        return value + "/" + source;
    }

    /** {@code application.id} of the router, which is also the prefix of its changelog topics. */
    public String routerApplicationId() {
        return value + ".router";
    }

    /**
     * Returns the executors' consumer group for a subscription, or {@code commands}, and a source. Each source has its
     * own group, so that a database outage does not block the offsets of other sources.
     */
    public String executorGroup(String subscription, String source) {
        return value + ".executor." + subscription + "." + source;
    }

    /** Returns the consumer group that erases secrets from a source's finished rows. */
    public String scrubGroup(String source) {
        return value + ".scrub." + source;
    }

    /** Returns the {@code transactional.id} of a slot's engine, with which a new engine fences the previous one. */
    public String engineTransactionalId(String slot) {
        return value + ".engine." + slot;
    }

    /** Returns the {@code transactional.id} for replaying a channel's dead letters; a second replay fences the first. */
    public String replayTransactionalId(String channel) {
        return value + ".replay." + channel;
    }

    /** Returns the {@code transactional.id} of the verbs that move records to other partitions or another cluster. */
    public String moverTransactionalId() {
        return value + ".mover";
    }

    private String identifier(String source) {
        String raw = "tailrace_" + value + "_" + source;
        String sanitized = raw.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9_]", "_");
        if (sanitized.equals(raw) && sanitized.length() <= MAX_IDENTIFIER_LENGTH) {
            return sanitized;
        }
        CRC32 crc = new CRC32();
        crc.update(raw.getBytes(StandardCharsets.UTF_8));
        String suffix = "_%08x".formatted(crc.getValue());
        return sanitized.substring(0, Math.min(sanitized.length(), MAX_IDENTIFIER_LENGTH - suffix.length())) + suffix;
    }

    @Override
    public String toString() {
        return value;
    }
}
