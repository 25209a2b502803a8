package io.tailrace.contract.header;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.Nullable;

/** Compares {@link Headers} with a plain list whose keys are compared as text: both keep the same bytes and order. */
class HeadersPropertiesTest {

    private static final List<HeaderName> NAMES = List.of(HeaderName.values());

    private static final Map<String, HeaderName> KNOWN =
            NAMES.stream().collect(Collectors.toMap(HeaderName::key, name -> name));

    private static final List<String> UNKNOWN_KEYS =
            List.of("", "own", "straße", "ce_ie", "CE_ID", "tailrace-new", "__streams.errors.new", "x".repeat(80));

    private record Header(String key, @Nullable Bytes value) {}

    private record Version(Headers actual, List<Header> expected) {}

    @Property(tries = 50)
    void behavesLikeAList(@ForAll long seed) {
        Random random = new Random(seed);
        List<Version> versions = new ArrayList<>(List.of(new Version(Headers.empty(), List.of())));
        for (int step = 0; step < 12; step++) {
            Version base = versions.get(random.nextInt(versions.size()));
            Headers.Builder builder = base.actual().toBuilder();
            List<Header> expected = new ArrayList<>(base.expected());
            // The builder goes on after it has built a version.
            for (int builds = 0; builds < 2; builds++) {
                for (int edits = random.nextInt(20); edits > 0; edits--) {
                    edit(builder, expected, random);
                }
                versions.add(new Version(builder.build(), List.copyOf(expected)));
            }
        }
        // Checked last, because versions share arrays, and a later edit must not show in an earlier version.
        versions.forEach(version -> check(version.actual(), version.expected(), anyName(random)));
    }

    private static void edit(Headers.Builder builder, List<Header> expected, Random random) {
        HeaderName name = anyName(random);
        String text = "v" + random.nextInt(100);
        int choice = random.nextInt(5);
        if (choice < 2) {
            expected.removeIf(header -> header.key().equals(name.key()));
        }
        switch (choice) {
            case 0 -> builder.remove(name);
            case 1 -> {
                builder.put(name, text);
                expected.add(new Header(name.key(), Bytes.utf8(text)));
            }
            default -> {
                String key = choice == 2 ? UNKNOWN_KEYS.get(random.nextInt(UNKNOWN_KEYS.size())) : name.key();
                Bytes value = random.nextInt(5) == 0 ? null : Bytes.of(new byte[] {(byte) random.nextInt()});
                builder.add(Bytes.utf8(key).utf8(), value);
                expected.add(new Header(key, value));
            }
        }
    }

    private static void check(Headers actual, List<Header> all, HeaderName some) {
        Predicate<String> isDelivery = key -> key.startsWith("tailrace-") || key.startsWith("__streams.errors.");
        Set<String> keptAtDestination = Set.of(
                "tailrace-seq",
                "tailrace-replay-id",
                "tailrace-late",
                "tailrace-encoded",
                "tailrace-schema",
                "tailrace-secrets");
        assertHolds(actual, all);
        assertHolds(actual.forDestination(), where(all, isDelivery.negate().or(keptAtDestination::contains)));
        assertHolds(actual.withoutDelivery(), where(all, isDelivery.negate().or("tailrace-secrets"::equals)));
        assertHolds(
                actual.withoutDeliveryExcept(Set.of(some)),
                where(all, isDelivery.negate().or(some.key()::equals)));
        assertHolds(actual.onlyKnown(), where(all, KNOWN::containsKey));
        assertHolds(actual.without(some), where(all, key -> !key.equals(some.key())));
        assertThat(actual.sizeInBytes()).isEqualTo(size(all));
        assertThat(actual.deliveryBytes()).isEqualTo(size(where(all, isDelivery)));
        assertThat(Headers.of(actual.entries())).isEqualTo(actual).hasSameHashCodeAs(actual);
    }

    private static void assertHolds(Headers actual, List<Header> expected) {
        List<Header> entries = actual.entries().stream()
                .map(entry -> new Header(entry.key(), entry.value()))
                .toList();
        assertThat(entries).isEqualTo(expected);
        assertThat(KNOWN.values()).allMatch(name -> {
            Optional<String> last = where(expected, name.key()::equals).stream()
                    .reduce((_, later) -> later)
                    .map(Header::value)
                    .map(Bytes::utf8);
            return actual.text(name).equals(last) && actual.has(name) == last.isPresent();
        });
    }

    private static List<Header> where(List<Header> headers, Predicate<String> key) {
        return headers.stream().filter(header -> key.test(header.key())).toList();
    }

    private static int size(List<Header> headers) {
        int bytes = 0;
        for (Header header : headers) {
            Bytes value = header.value();
            bytes += Bytes.utf8(header.key()).length() + (value == null ? 0 : value.length());
        }
        return bytes;
    }

    private static HeaderName anyName(Random random) {
        return NAMES.get(random.nextInt(NAMES.size()));
    }
}
