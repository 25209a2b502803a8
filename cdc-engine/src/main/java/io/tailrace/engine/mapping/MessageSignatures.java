package io.tailrace.engine.mapping;

import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.debezium.WalLocation;
import io.tailrace.engine.source.MessageKeys;
import io.tailrace.engine.source.MessageKeys.Policy;
import io.tailrace.engine.source.SourceDatabase;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the SQL function {@code write_message} wrote a WAL message. That function writes the signature as a
 * message of its own just before. A restart reads a transaction from its beginning, so the two are never parted. A
 * heartbeat contains its signature instead, because any other message would count as a row in the engine's position.
 *
 * <p>A message is refused only by a policy that was read after its commit, so a stale one never refuses a genuine
 * message. Not thread-safe: each run has its own instance.
 */
public final class MessageSignatures {

    static final String PREFIX = "tailrace.signature";

    private static final Logger LOG = LoggerFactory.getLogger(MessageSignatures.class);

    /** How long a policy may accept messages before it is read again. */
    private static final long MAX_POLICY_AGE_MICROS = TimeUnit.SECONDS.toMicros(10);

    private final MessageKeys keys;
    private final Runnable onRefusal;
    private final MessageDigest sha256;
    private @Nullable Policy policy;
    private byte[] signature = new byte[0];
    private long lastRefreshMicros;
    private boolean refusalLogged;

    /** @param onRefusal counts a refused message */
    public MessageSignatures(MessageKeys keys, Runnable onRefusal) {
        this.keys = keys;
        this.onRefusal = onRefusal;
        try {
            this.sha256 = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM must provide SHA-256", e);
        }
    }

    /** Keeps a signature for the next message. A stale or forged one is harmless, because it will not match. */
    void expect(byte[] content) {
        signature = content;
    }

    /** Whether the message is genuine or needs no signature. Counts a refusal, and logs the first. */
    boolean admits(String prefix, byte[] content, WalLocation location) {
        byte[] sent = signature;
        signature = new byte[0];
        if (isGenuine(sent, prefix, content, location)) {
            return true;
        }
        onRefusal.run();
        if (!refusalLogged) {
            refusalLogged = true;
            LOG.warn(
                    "Refused a {} message that Tailrace's SQL functions did not write: xid={}. Such events become dead letters,"
                            + " and control messages are dropped; further ones are only counted. Find who calls"
                            + " pg_logical_emit_message. If that is intended, run tailrace db migrate --unsigned-messages accept",
                    prefix,
                    location.txId());
        }
        return false;
    }

    /** A refused heartbeat is neither counted nor logged, because engines of earlier releases write such ones. */
    boolean admitsHeartbeat(String text, String signatureText, WalLocation location) {
        byte[] sent = signatureText.getBytes(StandardCharsets.UTF_8);
        byte[] content = text.getBytes(StandardCharsets.UTF_8);
        Policy known = policy;
        // Rows would otherwise wait for a new connection every 10 s. A replaced key is noticed at the next heartbeat.
        return (known != null
                        && known.key() != null
                        && passes(known, sent, SourceDatabase.HEARTBEAT_PREFIX, content, location))
                || isGenuine(sent, SourceDatabase.HEARTBEAT_PREFIX, content, location);
    }

    private boolean isGenuine(byte[] sent, String prefix, byte[] content, WalLocation location) {
        Policy known = policyFor(location.commitMicros());
        return passes(known, sent, prefix, content, location)
                || (known.readAt() <= location.commitMicros() && passes(read(), sent, prefix, content, location));
    }

    private Policy policyFor(long commitMicros) {
        Policy known = policy;
        if (known == null) {
            return read();
        }
        if (commitMicros - MAX_POLICY_AGE_MICROS <= Math.max(known.readAt(), lastRefreshMicros)) {
            return known;
        }
        lastRefreshMicros = commitMicros;
        try {
            return read();
        } catch (IllegalStateException e) {
            // Capture goes on while the server has no connection to spare. A refusal still needs a fresh policy.
            LOG.debug("Failed to read the key of WAL messages again; keeping the known one", e);
            return known;
        }
    }

    private Policy read() {
        Policy fresh = keys.read();
        policy = fresh;
        return fresh;
    }

    private boolean passes(Policy required, byte[] sent, String prefix, byte[] content, WalLocation location) {
        Bytes key = required.key();
        // Applications have written only these two kinds by hand.
        boolean mayBeUnsigned = prefix.equals(ChangeMapper.OUTBOX_PREFIX) || prefix.equals(ChangeMapper.CONTROL_PREFIX);
        if (key == null || (mayBeUnsigned && location.commitMicros() <= required.unsignedUntil())) {
            return true;
        }
        byte[] contentHash = sha256.digest(content);
        sha256.update(key.array());
        sha256.update(contentHash);
        byte[] expected = sha256.digest((prefix + " " + location.txId()).getBytes(StandardCharsets.UTF_8));
        return MessageDigest.isEqual(HexFormat.of().formatHex(expected).getBytes(StandardCharsets.UTF_8), sent);
    }
}
