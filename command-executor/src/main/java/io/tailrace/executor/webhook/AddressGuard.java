package io.tailrace.executor.webhook;

import io.tailrace.contract.config.TailraceConfig;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides whether an IP address is public, to keep webhooks from reaching internal networks.
 *
 * <p>Loopback, link-local, site-local, private, carrier-grade NAT (RFC 6598), multicast, reserved and documentation
 * ranges are not public; see IANA's special-purpose address registries. Mapped, NAT64 and 6to4 addresses are judged by
 * their embedded IPv4 address.
 */
public final class AddressGuard {

    private static final CidrBlock[] NON_PUBLIC_IPV4 = {
        block(8, 0),
        block(8, 10),
        block(10, 100, 64),
        block(8, 127),
        block(16, 169, 254),
        block(12, 172, 16),
        block(24, 192, 0, 0),
        block(24, 192, 0, 2),
        block(16, 192, 168),
        block(15, 198, 18),
        block(24, 198, 51, 100),
        block(24, 203, 0, 113),
        // Multicast and all higher addresses, including broadcast.
        block(3, 224),
    };

    /** The IPv6 global unicast range, 2000::/3. */
    private static final CidrBlock GLOBAL_UNICAST = block(3, 0x20);

    /** Exceptions within global unicast: IETF protocol assignments, including Teredo, and two documentation ranges. */
    private static final CidrBlock[] NON_PUBLIC_IPV6 = {
        block(23, 0x20, 0x01), block(32, 0x20, 0x01, 0x0d, 0xb8), block(20, 0x3f, 0xff),
    };

    private static final CidrBlock SIX_TO_FOUR = block(16, 0x20, 0x02);

    private static final CidrBlock NAT64 = block(96, 0, 0x64, 0xff, 0x9b);

    private static final CidrBlock MAPPED = block(96, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff);

    private AddressGuard() {}

    /** Returns a warning for each webhook whose URL alone shows that the guard will refuse it. Looks no name up. */
    public static List<String> warnings(TailraceConfig config) {
        return Stream.of(config.executor().webhooks(), config.subscriptionWebhooks())
                .flatMap(webhooks -> webhooks.values().stream())
                .filter(webhook -> !webhook.allowPrivate()
                        && isEvidentlyPrivate(webhook.uri().getHost()))
                .map(webhook -> "%1$s can send nothing: %2$s is not a public address; set %1$s.allow-private: true"
                        .formatted(webhook.section(), webhook.uri().getHost()))
                .toList();
    }

    /** @param host as a URI has validated it, so brackets hold an IPv6 address, and four numbers are bytes */
    private static boolean isEvidentlyPrivate(String host) {
        if (host.matches("\\d+(\\.\\d+){3}")) {
            String[] numbers = host.split("\\.", -1);
            byte[] address = new byte[numbers.length];
            for (int i = 0; i < address.length; i++) {
                address[i] = (byte) Integer.parseInt(numbers[i]);
            }
            return !isPublic(address);
        }
        try {
            return host.startsWith("[")
                    ? !isPublic(InetAddress.getByName(host))
                    : host.matches("(?i)(.+\\.)?localhost\\.?");
        } catch (UnknownHostException unknownZone) {
            // Only an address of a local link has a zone.
            return true;
        }
    }

    static boolean isPublic(InetAddress address) {
        return isPublic(address.getAddress());
    }

    private static boolean isPublic(byte[] address) {
        if (address.length == 4) {
            return !anyContains(NON_PUBLIC_IPV4, address);
        }
        if (SIX_TO_FOUR.contains(address)) {
            return isPublic(Arrays.copyOfRange(address, 2, 6));
        }
        if (NAT64.contains(address) || MAPPED.contains(address)) {
            return isPublic(Arrays.copyOfRange(address, 12, 16));
        }
        return GLOBAL_UNICAST.contains(address) && !anyContains(NON_PUBLIC_IPV6, address);
    }

    private static boolean anyContains(CidrBlock[] blocks, byte[] address) {
        return Arrays.stream(blocks).anyMatch(block -> block.contains(address));
    }

    private static CidrBlock block(int bits, int... prefix) {
        return new CidrBlock(prefix, bits);
    }

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record CidrBlock(int[] prefix, int bits) {

        boolean contains(byte[] address) {
            for (int bit = 0; bit < bits; bit++) {
                int index = bit / 8;
                int expected = index < prefix.length ? prefix[index] : 0;
                int mask = 0x80 >> bit % 8;
                if ((expected & mask) != (address[index] & mask)) {
                    return false;
                }
            }
            return true;
        }
    }
}
