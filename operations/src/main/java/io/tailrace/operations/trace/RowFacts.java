package io.tailrace.operations.trace;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.header.VerbatimHeaders;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.Remedy;
import io.tailrace.operations.deadletter.RootCause;
import io.tailrace.operations.trace.RowTrace.Step;
import io.tailrace.operations.work.Runs;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Collects what tables and topics store about one traced event or command, and masks secrets. Not thread-safe. */
final class RowFacts {

    static final int MAX_PAYLOAD_BYTES = 256 * 1024;

    static final String CANCELLED_STEP = "Cancelled";

    /** The facts of one channel. */
    static final class Channel {
        RowProgress progress = RowProgress.of(RowState.UNKNOWN);
        Optional<WaitingKey> queue = Optional.empty();
        Optional<String> letterId = Optional.empty();
        Optional<Remedy> remedy = Optional.empty();
        Optional<String> rootCause = Optional.empty();

        /** By text, because a table and a dead letter report the same steps. */
        final Map<String, Step> steps = new LinkedHashMap<>();

        void step(String text, Optional<Instant> at) {
            step(Step.Kind.OTHER, text, at);
        }

        void step(Step.Kind kind, String text, Optional<Instant> at) {
            at.ifPresent(time -> steps.putIfAbsent(text, new Step(time, kind, text)));
        }

        /** The end of a dead letter also cancels its row, which is no step of its own. */
        void end(LetterEnd end) {
            progress = progress.with(end.state(), "");
            steps.remove(CANCELLED_STEP);
            step(
                    end.state() == RowState.EXPIRED
                            ? "Its dead letter expired after retention.dead"
                            : "Its dead letter was discarded",
                    Optional.of(end.at()));
        }

        /** Adds a step for each stored run. The first and the last failure stand in for runs that are not stored. */
        void failures(Optional<Instant> first, Optional<Instant> last) {
            List<Runs.Run> runs = progress.runs().latest().stream()
                    .filter(run -> run.ending() != Runs.Ending.COMPLETED)
                    .toList();
            for (Runs.Run run : runs) {
                Step.Kind kind = run.ending() == Runs.Ending.SNOOZED ? Step.Kind.RAN : Step.Kind.FAILED;
                step(kind, run.text(), Optional.of(run.endedAt()));
            }
            if (!runs.isEmpty()) {
                Runs.Run oldest = runs.getFirst();
                step(
                        Step.Kind.FAILED,
                        "First failure",
                        first.filter(at -> oldest.number() > 1 && at.isBefore(oldest.endedAt())));
                return;
            }
            boolean isSingle = progress.attempts() == 1
                    && first.isPresent()
                    && last.isPresent()
                    && Duration.between(first.get(), last.get()).toSeconds() == 0;
            step(Step.Kind.FAILED, "First failure", first);
            step(Step.Kind.FAILED, "Last failure", isSingle ? Optional.empty() : last);
        }
    }

    private final String id;

    final String source;

    /** {@code events} or {@code commands}. */
    final String kind;

    /** The stored versions of the row. The first one with a payload is shown. */
    final List<StoredEvent> copies = new ArrayList<>();

    final Map<String, Channel> channels = new LinkedHashMap<>();

    /** Known if a search has passed the raw record. After an outage, it lies long after the time in the id. */
    Optional<Instant> capturedAt = Optional.empty();

    /** Whether a payload may have been left unread, to save memory. */
    boolean isBrief;

    /** Whether the row was erased or deleted, so that its content must not be shown from a copy. */
    boolean isRemoved;

    /** How many rows its table has given with this id, name and key. */
    int tableRows;

    /** Whether only a cancelled inbox row without a key is known, as an erasure leaves it. */
    boolean isKeyErased;

    RowFacts(String id, String source, String kind) {
        this.id = id;
        this.source = source;
        this.kind = kind;
        channels.put(kind, new Channel());
    }

    Channel channel(String name) {
        return channels.computeIfAbsent(name, _ -> new Channel());
    }

    Optional<String> header(HeaderName name) {
        return copies.stream()
                .flatMap(copy -> copy.headers().text(name).stream())
                .findFirst();
    }

    /** Present if the row is an event of another service. */
    Optional<Received> received() {
        return copies.stream()
                .filter(_ -> kind.equals(Topics.EVENTS))
                .flatMap(copy -> copy.headers().text(Received.HEADER).stream())
                .flatMap(mark -> Received.read(id, mark).stream())
                .findFirst();
    }

    /**
     * Whether a row or record with this id and these headers is of another event. A received event keeps its id if new
     * settings give it another name or key, and the records of an invalid row may lack either.
     */
    boolean isOtherEvent(Headers other) {
        Optional<String> name = header(HeaderName.CE_TYPE).filter(RowFacts::isValidName);
        Optional<String> otherName = other.text(HeaderName.CE_TYPE).filter(RowFacts::isValidName);
        return kind.equals(Topics.EVENTS)
                && name.isPresent()
                && otherName.isPresent()
                && !isKeyErased
                && received().isEmpty()
                && !(name.equals(otherName)
                        && header(HeaderName.CE_PARTITIONKEY)
                                .orElse("")
                                .equals(other.text(HeaderName.CE_PARTITIONKEY).orElse("")));
    }

    private static boolean isValidName(String name) {
        return RowName.event(name).name().isPresent();
    }

    /** @param sharing the copies of all rows with this id, because an inbox row's error may quote any of them */
    RowTrace.Row redact(Secrets secrets, Contracts contracts, boolean wantsPayload, List<StoredEvent> sharing) {
        boolean withPayload = wantsPayload && !isRemoved;
        // Rows that share an id can differ in name.
        SecretPaths paths = sharing.stream()
                .map(copy -> secrets.ofRecord(copy.headers(), kind.equals(Topics.COMMANDS)))
                .reduce(SecretPaths.NONE, SecretPaths::merge);
        Map<String, String> headers = new TreeMap<>();
        for (StoredEvent copy : copies) {
            for (Headers.Entry entry :
                    paths.redact(copy.headers().forDestination()).entries()) {
                String text = entry.value() == null
                        ? SecretMask.REDACTED
                        : entry.value().display();
                headers.putIfAbsent(
                        entry.key(), withPayload || HeaderName.of(entry.key()).isPresent() ? text : "[hidden]");
            }
        }
        boolean lacksSecrets = isBrief
                && !paths.isEmpty()
                && header(HeaderName.CONTENT_TYPE).isPresent()
                && copies.stream().allMatch(copy -> copy.payload() == null);
        List<RowTrace.Delivery> deliveries = new ArrayList<>();
        channels.forEach((name, facts) -> {
            RowProgress progress = facts.progress;
            for (StoredEvent copy : sharing) {
                progress = progress.withError(mask(copy, paths, progress.error()));
            }
            if (lacksSecrets && !progress.error().isEmpty()) {
                progress = progress.withError("[may quote a secret; trace the row's id to see it]");
            }
            // A root cause is already cut short, so a secret in it could no longer be recognized.
            String cause = facts.rootCause
                    .filter(_ -> paths.isEmpty())
                    .orElse(RootCause.parse(progress.error()).text());
            List<Step> steps = facts.steps.values().stream()
                    .sorted(Comparator.comparing(step -> step.at().truncatedTo(ChronoUnit.MILLIS)))
                    .toList();
            deliveries.add(new RowTrace.Delivery(
                    name,
                    withPayload ? progress : progress.withShortError(),
                    name.equals(kind) ? withOrigin(steps) : steps,
                    facts.queue,
                    facts.letterId,
                    facts.remedy,
                    cause));
        });
        Optional<String> payload = wantsPayload ? Optional.of(payload(paths, contracts)) : Optional.empty();
        String name = header(HeaderName.CE_TYPE).orElse("");
        return new RowTrace.Row(source, name, header(HeaderName.CE_PARTITIONKEY), headers, payload, deliveries);
    }

    /** Receiving is the insert of the row, so it has the time of the first step. */
    private List<Step> withOrigin(List<Step> steps) {
        Stream<Step> origin = received().stream()
                .flatMap(mark ->
                        steps.stream().limit(1).map(first -> new Step(first.at(), Step.Kind.OTHER, describe(mark))));
        return Stream.concat(origin, steps.stream()).toList();
    }

    private static String describe(Received mark) {
        boolean hasOtherId =
                !mark.id().isEmpty() && !mark.id().equalsIgnoreCase(mark.rowId().toString());
        return SafeText.singleLine("Received from %s in %s%s%s"
                .formatted(
                        mark.source(),
                        mark.position(),
                        hasOtherId ? ", where its id is " + mark.id() : "",
                        mark.isHistory() ? ", as history that subscriptions with from: latest skip" : ""));
    }

    private String payload(SecretPaths paths, Contracts contracts) {
        if (isRemoved) {
            return kind.equals(Topics.EVENTS) ? "[erased]" : "[erased or deleted]";
        }
        // The outbox copy of a moved row also holds the columns that become headers.
        if (!paths.isEmpty() && header(HeaderName.CE_TYPE).orElse("").startsWith(VerbatimHeaders.EVENT_NAME)) {
            return SecretMask.REDACTED;
        }
        for (StoredEvent copy : copies) {
            Bytes payload = copy.payload();
            if (payload != null && payload.length() <= MAX_PAYLOAD_BYTES) {
                return paths.merge(misplacedSecrets(copy, payload, contracts))
                        .redact(payload, contentType(copy))
                        .map(Bytes::display)
                        .orElse(SecretMask.REDACTED);
            }
        }
        return header(HeaderName.CONTENT_TYPE).isEmpty() ? "[none found]" : "[not found, or larger than 256 KiB]";
    }

    private SecretPaths misplacedSecrets(StoredEvent copy, Bytes payload, Contracts contracts) {
        return copy.headers()
                .text(HeaderName.CE_TYPE)
                .filter(_ -> kind.equals(Topics.EVENTS) && received().isEmpty())
                .flatMap(text -> RowName.event(text).name())
                .map(name -> contracts.misplacedSecrets(
                        name,
                        name.version(copy.headers().intValue(HeaderName.CE_EVENTVERSION))
                                .orElse(0),
                        contentType(copy),
                        payload))
                .orElse(SecretPaths.NONE);
    }

    static String mask(StoredEvent row, SecretPaths paths, String error) {
        return error.isEmpty()
                ? error
                : paths.mask(row.payload(), contentType(row), row.headers()).apply(error);
    }

    private static @Nullable String contentType(StoredEvent row) {
        return row.headers().text(HeaderName.CONTENT_TYPE).orElse(null);
    }
}
