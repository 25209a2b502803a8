package io.tailrace.cli.verbs.dlq;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.operations.StoredSecrets;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.RootCause;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.StoppedKey;
import io.tailrace.operations.replay.StoppedKeys;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code dlq show} verb, which prints the failure details and headers of one row's dead letters. */
@Command(
        name = "show",
        description = "Show one dead letter with its failure details and headers.",
        footer = {
            "  tailrace dlq show 0190b7a0-0000-7000-8000-000000000001",
            "  tailrace dlq show 0190b7a0-0000-7000-8000-000000000001 --payload"
        })
final class DlqShowVerb extends Verb.WithOutput {

    /** Headers that contain epoch milliseconds. */
    private static final Set<String> TIMESTAMP_HEADERS =
            Set.of(HeaderName.NOT_BEFORE.key(), HeaderName.FAILED_AT.key(), HeaderName.FIRST_FAILED_AT.key());

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Parameters(
            paramLabel = "<row id>",
            description = "The row id. If several rows share an id, give the letter id that `dlq list` prints.")
    @SuppressWarnings("NullAway.Init") // by picocli
    private String rowId;

    @Option(names = "--payload", description = "Also print the payload, with secrets redacted.")
    private boolean payload;

    @Override
    public Integer call() {
        TailraceConfig loadedConfig = config.readAndDiscover(ServerProbe.KAFKA);
        DeadLetterAdmin deadLetters = new DeadLetterAdmin(loadedConfig);
        List<DeadLetter> found = new ArrayList<>();
        DlqChannels channels = new DlqChannels(loadedConfig.channels(), deadLetters, err());
        channels.forEach(channel -> found.addAll(deadLetters.list(channel, DeadLetterFilter.ofRows(Set.of(rowId)))));
        if (found.isEmpty() && !channels.hasFailed()) {
            throw new VerbFailedException("there is no dead letter of row " + rowId);
        }
        for (DeadLetter letter : found) {
            // Query each separately, because several subscriptions may have a dead letter for the same event.
            StoppedKeys stoppedKeys = deadLetters.findStoppedKeys(List.of(letter));
            output.printRow(row(letter, stoppedKeys.get(letter), secretsOf(letter, loadedConfig)));
            if (payload && letter.payload() == PayloadForm.OMITTED) {
                output.printSummary(ProgramName.inMessage(
                        "The dead letter omits the payload. See it with: tailrace trace %s --payload"
                                .formatted(letter.rowId())));
            }
            DlqListVerb.warnIfIncomplete(output, stoppedKeys);
        }
        return channels.exitCode();
    }

    /** Returns the paths to redact. The dead letter may have been written before they were declared. */
    private SecretPaths secretsOf(DeadLetter letter, TailraceConfig loaded) {
        boolean showsContent = (payload && letter.payload() == PayloadForm.INLINE)
                || letter.headers().onlyKnown().count() < letter.headers().count();
        Secrets secrets = showsContent
                ? StoredSecrets.toHide(loaded, _ -> {})
                : loaded.redact().secrets();
        return secrets.ofRecord(letter.headers(), letter.channel().equals(Topics.COMMANDS));
    }

    private OutputRow row(DeadLetter letter, Optional<StoppedKey> stoppedKey, SecretPaths secrets) {
        Headers headers = secrets.redact(letter.headers());
        OutputRow row = (output.isJson() ? DlqListVerb.json(letter, stoppedKey) : facts(letter, stoppedKey))
                .with("payload", letter.payload().text());
        if (output.isJson()) {
            row.with("headers", headers(headers));
        } else {
            headers.entries().forEach(entry -> row.with(entry.key(), formatHeader(entry)));
        }
        if (payload && letter.payload() == PayloadForm.INLINE) {
            String type = headers.text(HeaderName.CONTENT_TYPE).orElse(null);
            row.with(
                    "value",
                    secrets.redact(letter.value(), type).map(Bytes::display).orElse(SecretMask.REDACTED));
        }
        return row;
    }

    private static OutputRow facts(DeadLetter letter, Optional<StoppedKey> stoppedKey) {
        return new OutputRow()
                .with("id", letter.rowId())
                .with("channel", letter.channel())
                .with("name", letter.name())
                .with("key", letter.orderingKey())
                .with("tenant", letter.tenant())
                .with("reason", letter.reason())
                .with("error", letter.errorMessage())
                .with("root cause", letter.wrappedCause().map(RootCause::text))
                .with("attempts", letter.attempts())
                .with("rows behind", stoppedKey.map(StoppedKey::blockedRows))
                .with("failed", letter.failedAt())
                .with("first failed", letter.firstFailedAt())
                .with("replays", letter.replayCount())
                .with("letter id", letter.letterId())
                .with("payload bytes", letter.payloadBytes());
    }

    private static Map<String, @Nullable String> headers(Headers headers) {
        Map<String, @Nullable String> texts = new LinkedHashMap<>();
        headers.entries().forEach(entry -> texts.put(entry.key(), value(entry)));
        return texts;
    }

    private static @Nullable String value(Headers.Entry entry) {
        Bytes value = entry.value();
        return value == null ? null : value.utf8();
    }

    /** Returns the header value, with the ISO 8601 form added for timestamps. */
    private static @Nullable String formatHeader(Headers.Entry entry) {
        String value = value(entry);
        if (value == null || !TIMESTAMP_HEADERS.contains(entry.key()) || !value.matches("\\d{1,15}")) {
            return value;
        }
        return "%s (%s)".formatted(Instant.ofEpochMilli(Long.parseLong(value)), value);
    }
}
