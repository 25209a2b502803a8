package io.tailrace.formats.schema;

import io.tailrace.contract.record.Bytes;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Shortens a schema's canonical form to its fingerprint. */
public final class Fingerprints {

    private Fingerprints() {}

    /** Returns the SHA-256 in hex. */
    public static String of(String canonical) {
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256")
                            .digest(Bytes.utf8(canonical).array()));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM must have SHA-256", e);
        }
    }
}
