package io.tailrace.router.destination;

import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.RegistryRule;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.format.SchemaStore;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.routing.SchemaLookup;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the registry's id of each contract that an encoded destination needs, stores it, and keeps confirming it.
 *
 * <p>An outage changes nothing, so a known id stays in use, also after a restart. Only a definite answer withdraws an
 * id: a registry that has lost its data gives the same ids to other schemas, and consumers would then misread records.
 *
 * <p>An id is not used while a rule of the registry wants the payload encrypted or changed. A tag can select such a rule
 * without changing the fingerprint, so an outage lets a stored id serve only the files that the registry has judged.
 *
 * <p>One thread calls {@link #checkNext}. The other methods are thread-safe, and never block.
 */
public final class SchemaIds implements SchemaLookup {

    private static final Logger LOG = LoggerFactory.getLogger(SchemaIds.class);

    private static final Duration CONFIRM_INTERVAL = Duration.ofSeconds(30);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);

    /** A missing schema is no longer reported once no row has asked for this long. Rows ask at each retry. */
    private static final Duration MAX_UNUSED = Duration.ofMinutes(15);

    private static final long MIN_RECHECK_MILLIS = 10;

    private static final long MAX_RECHECK_MILLIS = 1_000;

    /**
     * Where ids come from.
     *
     * @param url of the registry; the ids of another one are not used
     * @param subjects names the subject of a topic and a contract
     */
    public record Source(
            Registry registry, URI url, BiFunction<String, Contract, String> subjects, SchemaStore store) {}

    private record Key(String topic, String file) {}

    /** A contract on one topic. Only the checking thread uses the fields that are not volatile. */
    private static final class Entry {
        private final String topic;
        private final Contract contract;
        private final String subject;
        private final long createdAt;

        /** Null until the first check ends. */
        private volatile @Nullable SchemaStatus status;

        private volatile long requestedAt;

        private boolean isRefused;
        private String loggedWarning = "";
        private long checkedAt;

        /** Whether the registry gave a definite answer at the last check. */
        private boolean isAnswered = true;

        private @Nullable Instant confirmedAt;

        /** The store may still have these, if it could not be written. */
        private final Set<Integer> withdrawn = new HashSet<>();

        private Entry(String topic, Contract contract, String subject, long now) {
            this.topic = topic;
            this.contract = contract;
            this.subject = subject;
            this.createdAt = now;
            this.requestedAt = now;
        }
    }

    private final Source source;
    private final RouterMetrics metrics;
    private final InstantSource clock;
    private final Runnable onNeeded;
    private final RuleAnswers answers;
    private long answersReadAt;
    private final Map<Key, Entry> entries = new ConcurrentHashMap<>();

    /** Whether the last request to confirm an id failed. */
    private boolean isUnreachable;

    /**
     * Blocks to read the store, so that the first dead letter already respects the rules that were known before a restart.
     *
     * @param onNeeded runs when a row needs a schema that has not been checked
     */
    public SchemaIds(Source source, RouterMetrics metrics, InstantSource clock, Runnable onNeeded) {
        this.source = source;
        this.metrics = metrics;
        this.clock = clock;
        this.onNeeded = onNeeded;
        this.answers = new RuleAnswers(source.store(), source.url());
        this.answersReadAt = clock.millis();
        answers.read();
    }

    @Override
    public SchemaStatus of(String topic, Contract contract) {
        Key key = new Key(topic, contract.file());
        Entry entry = entries.get(key);
        if (entry == null) {
            entry = entries.computeIfAbsent(
                    key, _ -> new Entry(topic, contract, source.subjects().apply(topic, contract), clock.millis()));
            onNeeded.run();
        }
        SchemaStatus status = entry.status;
        if (status != null && hasId(status)) {
            return status;
        }
        entry.requestedAt = clock.millis();
        // Doubles the total wait each time, because every retry rewrites the row in the store.
        long delay = Math.max(MIN_RECHECK_MILLIS, Math.min(MAX_RECHECK_MILLIS, entry.requestedAt - entry.createdAt));
        return status == null ? new Unknown(entry.subject, delay) : status;
    }

    @Override
    public Map<String, Rules> rulesOf(Contract contract) {
        return answers.of(contract);
    }

    /** Checks the schema that needs it most, and returns false if none is due. Blocks for the registry and the store. */
    public boolean checkNext() {
        entries.values()
                .removeIf(each -> each.status instanceof Unavailable && hasPassed(each.requestedAt, MAX_UNUSED));
        Optional<Entry> next = entries.values().stream()
                .filter(this::isDue)
                .min(Comparator.comparing((Entry each) -> each.status != null)
                        .thenComparingLong(each -> each.checkedAt));
        next.ifPresent(this::check);
        if (hasPassed(answersReadAt, CONFIRM_INTERVAL)) {
            answers.read();
            answersReadAt = clock.millis();
        }
        metrics.schemas(
                entries.values().stream()
                        .filter(each -> each.status instanceof Unavailable)
                        .map(each -> each.topic)
                        .collect(Collectors.toSet()),
                entries.values().stream()
                        .filter(each -> hasId(each.status) && !each.isAnswered)
                        .count());
        return next.isPresent();
    }

    Optional<String> describeUnavailable() {
        List<String> missing = entries.values().stream()
                .flatMap(each -> each.status instanceof Unavailable(var _, String detail)
                        ? Stream.of("%s in subject %s: %s".formatted(each.contract.file(), each.subject, detail))
                        : Stream.empty())
                .distinct()
                .sorted()
                .toList();
        return missing.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "rows wait for the ids of schemas; other rows are delivered: " + String.join("; ", missing));
    }

    void forgetUnavailable() {
        entries.values().removeIf(each -> each.status instanceof Unavailable);
    }

    private static boolean hasId(@Nullable SchemaStatus status) {
        return switch (status) {
            case Known _ -> true;
            case Unknown _, Unavailable _ -> false;
            case null -> false;
        };
    }

    private boolean isDue(Entry entry) {
        boolean isSettled = hasId(entry.status) && entry.isAnswered;
        return entry.status == null || hasPassed(entry.checkedAt, isSettled ? CONFIRM_INTERVAL : RETRY_INTERVAL);
    }

    /** A clock that was set back must not put off the checks. */
    private boolean hasPassed(long since, Duration interval) {
        return Math.abs(clock.millis() - since) >= interval.toMillis();
    }

    private void check(Entry entry) {
        try {
            OptionalInt id = switch (entry.status) {
                case Known known -> OptionalInt.of(known.id());
                case Unknown _, Unavailable _ -> storedId(entry);
                case null -> storedId(entry);
            };
            if (id.isEmpty() || !keep(entry, id.getAsInt())) {
                find(entry);
            }
        } catch (RuntimeException bug) {
            // Otherwise this schema would stay first in line, and no other would be checked.
            if (!hasId(entry.status)) {
                setUnavailable(entry, "the lookup failed unexpectedly; see the router's log");
            }
            throw bug;
        } finally {
            entry.checkedAt = clock.millis();
        }
    }

    /** Uses the id, unless the registry says that it no longer means the contract. */
    private boolean keep(Entry entry, int id) {
        // Each request can take its whole timeout, and after a restart all names would wait for them in turn.
        if (entry.status == null && isUnreachable) {
            keepUnconfirmed(entry, id, "it did not answer for another schema");
            return true;
        }
        try {
            boolean isConfirmed = source.registry().confirms(id, entry.contract);
            isUnreachable = false;
            if (!isConfirmed) {
                withdraw(entry, id);
            } else if (checkRules(entry, OptionalInt.of(id))) {
                setConfirmed(entry, id);
            }
            return isConfirmed;
        } catch (RegistryUnavailableException e) {
            isUnreachable = true;
            keepUnconfirmed(entry, id, String.valueOf(e.getMessage()));
            return true;
        }
    }

    private void find(Entry entry) {
        try {
            OptionalInt id = source.registry().find(entry.subject, entry.contract);
            isUnreachable = false;
            if (!checkRules(entry, id)) {
                return;
            }
            if (id.isPresent()) {
                setConfirmed(entry, id.getAsInt());
            } else {
                setUnavailable(entry, "the schema is not registered: run tailrace contracts publish");
            }
        } catch (RegistryUnavailableException e) {
            setUnavailable(entry, String.valueOf(e.getMessage()));
        }
    }

    /** Returns false, and lets the rows wait, if a rule forbids writing the payload as it is. */
    private boolean checkRules(Entry entry, OptionalInt id) throws RegistryUnavailableException {
        List<RegistryRule> rules = source.registry().rules(entry.subject, id, entry.contract);
        Optional<String> refusal = RegistryRule.refusal(rules);
        if (refusal.isPresent()) {
            if (!entry.isRefused) {
                entry.isRefused = true;
                entry.requestedAt = clock.millis();
                LOG.warn(
                        "Schema cannot be used: subject={} contract={}; its rows wait without using an attempt, other"
                                + " rows are delivered: {}",
                        entry.subject,
                        entry.contract.file(),
                        refusal.get());
            }
            entry.status = new Unavailable(entry.subject, refusal.get());
            // Otherwise an outage of the registry would bring the stored id back.
            id.ifPresent(entry.withdrawn::add);
            answers.setRefused(entry.topic, entry.contract);
            // The id's own key stays, because it also serves the other contracts of this schema.
            storeVerdict(entry, "");
            return false;
        }
        // A schema that is not registered yet may still inherit the registry's default rules.
        answers.setAccepted(entry.topic, entry.contract, id.isPresent());
        entry.isRefused = false;
        String warning = RegistryRule.warning(rules);
        if (!warning.isEmpty() && !warning.equals(entry.loggedWarning)) {
            LOG.warn("{}: subject={} contract={}", warning, entry.subject, entry.contract.file());
        }
        entry.loggedWarning = warning;
        return true;
    }

    private void setConfirmed(Entry entry, int id) {
        if (entry.status instanceof Unavailable || !entry.isAnswered) {
            LOG.info(
                    "Schema confirmed: subject={} contract={} id={}; its waiting rows are delivered at their next retry",
                    entry.subject,
                    entry.contract.file(),
                    id);
        }
        entry.withdrawn.remove(id);
        entry.isAnswered = true;
        entry.confirmedAt = clock.instant();
        // Rows do not wait for the store. It ignores an unchanged id, so a failed write is made up for next time.
        entry.status = new Known(id);
        store(entry, Integer.toString(id));
    }

    private void keepUnconfirmed(Entry entry, int id, String cause) {
        if (!hasId(entry.status) && !wasJudged(entry, id)) {
            setUnavailable(entry, "the contract's files have changed since the registry last answered: " + cause);
            return;
        }
        if (entry.isAnswered) {
            LOG.warn(
                    "The registry cannot confirm a schema: subject={} contract={} id={}; its rows are delivered with"
                            + " that id meanwhile: {}",
                    entry.subject,
                    entry.contract.file(),
                    id,
                    cause);
        }
        entry.isAnswered = false;
        entry.status = new Known(id);
    }

    private void withdraw(Entry entry, int id) {
        // First, because the store may block, and rows must not be sent with the id meanwhile.
        entry.requestedAt = clock.millis();
        entry.status = null;
        entry.isAnswered = true;
        entry.withdrawn.add(id);
        metrics.recordLostSchemaId();
        LOG.error(
                "The registry has lost a schema, or given its id to another: subject={} contract={} id={}. It was last"
                        + " confirmed {}. Consumers may misread the records with that id in topic {}. See"
                        + " deploy/runbooks/TailraceDestinationDown.md",
                entry.subject,
                entry.contract.file(),
                id,
                entry.confirmedAt == null ? "before this router started" : "at " + entry.confirmedAt,
                entry.topic);
        store(entry, "");
    }

    private static void setUnavailable(Entry entry, String detail) {
        if (!(entry.status instanceof Unavailable)) {
            LOG.warn(
                    "Schema has no id: subject={} contract={}; its rows wait without using an attempt, other rows are"
                            + " delivered: {}",
                    entry.subject,
                    entry.contract.file(),
                    detail);
        }
        entry.status = new Unavailable(entry.subject, detail);
    }

    private OptionalInt storedId(Entry entry) {
        if (source.store().get(verdictKey(entry)).equals(Optional.of(""))
                || answers.of(entry.contract).get(entry.topic) == Rules.CHANGE_PAYLOAD) {
            return OptionalInt.empty();
        }
        // The id comes from the shared key, so that its loss counts whichever contract or router has noticed it.
        return source.store().get(storeKey(entry)).filter(text -> text.matches("[0-9]{1,10}")).stream()
                .mapToLong(Long::parseLong)
                .filter(id -> id <= Integer.MAX_VALUE && !entry.withdrawn.contains((int) id))
                .mapToInt(Math::toIntExact)
                .findFirst();
    }

    /** An id that was stored without a verdict counts until a router has had an answer for its schema. */
    private boolean wasJudged(Entry entry, int id) {
        return source.store().get(judgedKey(entry)).isEmpty()
                || source.store().get(verdictKey(entry)).equals(Optional.of(Integer.toString(id)));
    }

    /** @param id empty to withdraw it; its own key comes last, so that a crash leaves no id without a verdict */
    private void store(Entry entry, String id) {
        storeVerdict(entry, id);
        source.store().put(storeKey(entry), id);
    }

    /** @param id empty if the contract's files may use none */
    private void storeVerdict(Entry entry, String id) {
        source.store().put(verdictKey(entry), id);
        source.store().put(judgedKey(entry), "true");
    }

    /** Existing records with this key hold only the id, so the verdict has its own key. */
    private String storeKey(Entry entry) {
        return "subject %s %s %s".formatted(source.url(), entry.subject, entry.contract.fingerprint());
    }

    private String judgedKey(Entry entry) {
        return "rules of " + storeKey(entry);
    }

    /** The hash is in the key, because several contracts can share a subject and a fingerprint. */
    private String verdictKey(Entry entry) {
        return judgedKey(entry) + " " + entry.contract.sourceHash();
    }
}
