package io.tailrace.operations.verify;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects facts in any order, and hands them back so that those of one row id come together. Each fact takes about
 * 90 bytes, in one of 64 buckets chosen by a hash. Beyond a bound the buckets go to temporary files, which have no
 * name where the system allows that. Single use; not thread-safe.
 */
final class Ledger implements AutoCloseable {

    static final int MEMORY_BYTES = 16 << 20;

    private static final int BUCKET_BITS = 6;

    /** A bucket that is still too large after this many splits holds the facts of few ids. */
    private static final int MAX_SPLITS = 3;

    private static final Fact.Kind[] KINDS = Fact.Kind.values();

    /** Receives all facts of some ids, in the order in which they were added. */
    interface Visitor<E extends Exception> {
        void visit(List<Fact> facts) throws E;
    }

    private static final class Bucket {
        ByteArrayOutputStream recent = new ByteArrayOutputStream(0);

        @Nullable
        FileChannel file;

        long facts;
    }

    private static final int FACT_BYTES = 90;

    private final ToLongFunction<Fact> group;
    private final int memoryBytes;
    private final int splits;
    private final List<Bucket> buckets =
            Stream.generate(Bucket::new).limit(1 << BUCKET_BITS).toList();
    private final byte[] bytes = new byte[FACT_BYTES];

    // Names and topics are few, so a fact stores their numbers.
    private final Map<String, Integer> numbers = new HashMap<>();
    private final List<String> texts = new ArrayList<>();

    private long bytesInMemory;

    /** @param group equal for facts that must come together */
    Ledger(ToLongFunction<Fact> group, int memoryBytes) {
        this(group, memoryBytes, 0);
    }

    private Ledger(ToLongFunction<Fact> group, int memoryBytes, int splits) {
        this.group = group;
        this.memoryBytes = memoryBytes;
        this.splits = splits;
    }

    static Ledger byId(int memoryBytes) {
        return new Ledger(
                fact -> fact.id().getMostSignificantBits() * 31 + fact.id().getLeastSignificantBits(), memoryBytes);
    }

    /** @throws UncheckedIOException if the temporary directory is full or cannot be written */
    void add(Fact fact) {
        // Each split takes the next bits of the mixed hash.
        long hash = (group.applyAsLong(fact) * 0x9E3779B97F4A7C15L) << (splits * BUCKET_BITS);
        Bucket bucket = buckets.get((int) (hash >>> (Long.SIZE - BUCKET_BITS)));
        bucket.recent.writeBytes(encode(fact));
        bucket.facts++;
        bytesInMemory += FACT_BYTES;
        if (bytesInMemory > memoryBytes) {
            buckets.forEach(Ledger::spill);
            bytesInMemory = 0;
        }
    }

    <E extends Exception> void drain(Visitor<E> visitor) throws E {
        for (Bucket bucket : buckets) {
            if (bucket.facts * FACT_BYTES > memoryBytes / 2 && splits < MAX_SPLITS) {
                try (Ledger finer = new Ledger(group, memoryBytes, splits + 1)) {
                    read(bucket, finer::add);
                    finer.drain(visitor);
                }
            } else if (bucket.facts > 0) {
                List<Fact> facts = new ArrayList<>();
                read(bucket, facts::add);
                visitor.visit(facts);
            }
        }
    }

    private static void spill(Bucket bucket) {
        if (bucket.recent.size() == 0) {
            return;
        }
        try {
            if (bucket.file == null) {
                bucket.file = FileChannel.open(
                        Files.createTempFile("tailrace-verify-", ""),
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE,
                        StandardOpenOption.DELETE_ON_CLOSE);
            }
            bucket.recent.writeTo(Channels.newOutputStream(bucket.file));
            bucket.recent = new ByteArrayOutputStream(0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void read(Bucket bucket, Consumer<Fact> reader) {
        try {
            InputStream all = new ByteArrayInputStream(bucket.recent.toByteArray());
            bucket.recent = new ByteArrayOutputStream(0);
            if (bucket.file != null) {
                all = new SequenceInputStream(
                        new BufferedInputStream(Channels.newInputStream(bucket.file.position(0))), all);
            }
            for (long left = bucket.facts; left > 0; left--) {
                reader.accept(decode(ByteBuffer.wrap(all.readNBytes(FACT_BYTES))));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private byte[] encode(Fact fact) {
        ByteBuffer out = ByteBuffer.wrap(bytes)
                .putLong(fact.id().getMostSignificantBits())
                .putLong(fact.id().getLeastSignificantBits())
                .put((byte) Arrays.binarySearch(KINDS, fact.kind()))
                .putInt(number(fact.channel()))
                .putInt(number(fact.name()))
                .putInt(fact.version())
                .putInt(number(fact.key()))
                .putLong(fact.identity())
                .putInt(number(fact.topic()))
                .putInt(fact.partition())
                .putLong(fact.offset())
                .putLong(fact.time())
                .putLong(fact.committed())
                .putLong(fact.xid());
        encode(fact.detail(), out);
        return bytes;
    }

    private void encode(Fact.Detail detail, ByteBuffer out) {
        switch (detail) {
            case Fact.InsertTime time -> out.put((byte) 'T').putLong(time.micros());
            case Fact.Content content -> out.put((byte) 'C').putLong(content.digest());
            case Fact.StoreKey key -> out.put((byte) 'K').putLong(key.hash());
            case Fact.SentTo sent -> out.put((byte) 'S').putLong(number(String.join(",", sent.topics())));
            case Fact.Acceptance acceptance -> out.put((byte) 'A').putLong(number(acceptance.text()));
            case Fact.None _ -> out.put((byte) 0).putLong(0);
        }
    }

    private Fact.Detail decode(byte type, long value) {
        return switch (type) {
            case 'T' -> new Fact.InsertTime(value);
            case 'C' -> new Fact.Content(value);
            case 'K' -> new Fact.StoreKey(value);
            case 'S' -> new Fact.SentTo(List.of(texts.get((int) value).split(",", -1)));
            case 'A' -> new Fact.Acceptance(texts.get((int) value));
            default -> Fact.Detail.NONE;
        };
    }

    private Fact decode(ByteBuffer in) {
        return new Fact(
                new UUID(in.getLong(), in.getLong()),
                KINDS[in.get()],
                texts.get(in.getInt()),
                texts.get(in.getInt()),
                in.getInt(),
                texts.get(in.getInt()),
                in.getLong(),
                texts.get(in.getInt()),
                in.getInt(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                decode(in.get(), in.getLong()));
    }

    private int number(String text) {
        return numbers.computeIfAbsent(text, _ -> {
            texts.add(text);
            return texts.size() - 1;
        });
    }

    @Override
    public void close() {
        try {
            for (Bucket bucket : buckets) {
                if (bucket.file != null) {
                    bucket.file.close();
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
