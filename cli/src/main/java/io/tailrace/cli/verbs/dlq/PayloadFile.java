package io.tailrace.cli.verbs.dlq;

import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.record.Bytes;
import io.tailrace.operations.replay.CorrectedReplay;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads the file of {@code dlq replay --payload-file}, which may be a pipe. */
final class PayloadFile {

    private PayloadFile() {}

    static Bytes read(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(CorrectedReplay.MAX_BYTES + 1);
            if (bytes.length > CorrectedReplay.MAX_BYTES) {
                throw new UsageError("--payload-file %s is larger than %d MiB, the limit of a row"
                        .formatted(file, CorrectedReplay.MAX_BYTES >> 20));
            }
            return Bytes.of(bytes);
        } catch (NoSuchFileException _) {
            throw new UsageError("--payload-file %s does not exist".formatted(file));
        } catch (IOException e) {
            throw new UsageError("--payload-file %s cannot be read: %s".formatted(file, e));
        }
    }
}
