package io.tailrace.contract.config;

import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.BreakerScope;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.TopicTemplate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Finds settings that are valid but do not apply in this process. They are warnings instead of errors, because each
 * is harmless, or can be right for another process or deployment that shares the file. A message names the key, the
 * cause and the mend, and never contains a secret.
 */
public final class IneffectiveSettings {

    /** The router tries an unroutable event twice, and an event whose destination is down without limit. */
    private static final int ROUTER_ATTEMPTS = 2;

    private final TailraceConfig config;
    private final List<String> warnings = new ArrayList<>();

    private IneffectiveSettings(TailraceConfig config) {
        this.config = config;
    }

    /**
     * Returns a warning for each setting without effect.
     *
     * @param handled the command names that have a handler in this process, to recognize misspellings; may be empty
     */
    public static List<String> find(TailraceConfig config, Set<String> handled) {
        IneffectiveSettings check = new IneffectiveSettings(config);
        config.sources().forEach(check::checkTls);
        check.checkRoutes();
        check.checkEncodedTopics();
        check.checkContracts();
        check.checkCommandNames(handled);
        config.subscriptions().forEach(check::checkSubscription);
        check.checkHttp();
        return List.copyOf(check.warnings);
    }

    /**
     * Returns a warning if a subscription takes no event of a paused name or pattern.
     *
     * @param text may end with {@code @} and a tenant
     * @param channel {@code commands}, or a subscription's name
     */
    public static Optional<String> ofPause(TailraceConfig config, String channel, String text) {
        IneffectiveSettings check = new IneffectiveSettings(config);
        String key = "the pause of " + text;
        BreakerScope scope = BreakerScope.parse(text);
        config.subscriptions().stream()
                .filter(subscription -> subscription.name().equals(channel))
                .forEach(subscription -> check.checkEventName(key, scope.name(), subscription));
        return check.warnings.stream().findFirst();
    }

    private void checkTls(SourceConfig source) {
        String section = config.sources().size() == 1
                ? "source."
                : "sources[%d].".formatted(config.sources().indexOf(source));
        for (ConfigKey<String> key : ConfigKeys.SOURCE_TLS) {
            if (source.sslMode().equals("disable") && source.properties().containsKey(key.name())) {
                warn(section + key.name(), "sslmode is disable; set it to verify-full, or remove the setting");
            }
        }
    }

    private void checkRoutes() {
        RetryPolicy common = config.router().retry();
        checkRouterAttempts("router.retry", common, RetryPolicy.EVENTS);
        List<Rule> rules = config.router().routes().rules();
        for (int i = 0; i < rules.size(); i++) {
            Rule rule = rules.get(i);
            String key = "router.routes.rules[%d]".formatted(i);
            checkRouterAttempts(key + ".retry", rule.retry().orElse(common), common);
            if (!hasDestination(rule)) {
                warnings.add(key + " routes nothing: it has no topic and router.routes.default is none, so "
                        + rule.pattern() + " becomes dead letters; give the rule a topic");
            }
        }
    }

    private void checkContracts() {
        Contracts contracts = config.contracts().contracts();
        contracts.doubts().forEach(doubt -> warnings.add("contracts.directory has an unclear contract, " + doubt));
        contracts.all().stream()
                .filter(contract -> !contract.warnings().isEmpty())
                .findFirst()
                .ifPresent(first -> warnings.add(
                        "contracts.directory has rules without effect, which `tailrace contracts check` lists. The first is in %s: %s"
                                .formatted(first.file(), first.warnings().getFirst())));
    }

    private void checkEncodedTopics() {
        RoutesConfig routes = config.router().routes();
        List<String> templates = new ArrayList<>();
        for (Rule rule : routes.rules()) {
            rule.topic().ifPresent(templates::add);
            rule.legacyTopic().ifPresent(templates::add);
        }
        if (routes.byDefault() == RoutesConfig.Default.CONTEXT) {
            templates.add(config.topicNames().defaultDestination("{context}"));
        }
        for (String entry : config.contracts().encodedTopics()) {
            if (templates.stream().noneMatch(template -> new TopicTemplate(template).mayMatch(entry))) {
                String fix = SpellingSuggestion.ofName(entry, templates)
                        .map(meant -> "did you mean " + meant + "?")
                        .orElse("correct the entry, or add a rule to router.routes");
                warn("contracts.registry.topics: " + entry, "no route leads to such a topic; " + fix);
            }
        }
    }

    private void checkRouterAttempts(String section, RetryPolicy policy, RetryPolicy inherited) {
        if (policy.maxAttempts() > ROUTER_ATTEMPTS && policy.maxAttempts() != inherited.maxAttempts()) {
            warn(
                    section + ".max-attempts",
                    "an event waits for its destination without limit, and one without a route is tried twice;"
                            + " remove the setting, or limit handlers with subscriptions.<name>.retry");
        }
    }

    private boolean hasDestination(Rule rule) {
        return rule.topic().isPresent() || config.router().routes().byDefault() == RoutesConfig.Default.CONTEXT;
    }

    private void checkCommandNames(Set<String> handled) {
        ExecutorConfig executor = config.executor();
        Set<String> known = new TreeSet<>(handled);
        known.addAll(executor.webhooks().keySet());
        Set<String> overridden = new TreeSet<>(executor.retryByName().keySet());
        overridden.addAll(executor.onDeadLetter().byName().keySet());
        overridden.forEach(text -> checkCommandName("executor.retry-by-name." + text, text, known));
        new TreeSet<>(executor.switchedOff().keySet())
                .forEach(text -> checkCommandName("executor.switched-off." + text, text, known));
        forLimitedNames(Topics.COMMANDS, (key, text) -> checkCommandName(key, text, known));
    }

    private void forLimitedNames(String channel, BiConsumer<String, String> check) {
        for (LimitConfig limit : config.limits()) {
            if (limit.channel().equals(channel)) {
                limit.names().forEach(text -> check.accept("limits." + limit.name() + ": " + text, text));
            }
        }
    }

    /** Another executor may share the file and have the handler, so only a near miss is reported. */
    private void checkCommandName(String key, String text, Set<String> known) {
        if (!checkValid(key, text, RowName::command)) {
            return;
        }
        String base = unversioned(text);
        List<String> names =
                known.stream().map(IneffectiveSettings::unversioned).toList();
        if (names.stream().map(NamePattern::new).anyMatch(new NamePattern(base)::overlaps)) {
            return;
        }
        // Beside the pattern billing.*, the name biling.notify is compared with billing.notify.
        String last = base.substring(base.lastIndexOf('.') + 1);
        List<String> candidates = names.stream()
                .map(name -> last.equals("*") || name.endsWith(".*") ? name.replaceFirst("[^.]+$", last) : name)
                .toList();
        SpellingSuggestion.ofName(base, candidates)
                .or(() -> names.stream().anyMatch(name -> name.startsWith(base + "."))
                        ? Optional.of(base + ".*")
                        : Optional.empty())
                .ifPresent(meant -> warn(key, "it matches no handler of this process; did you mean " + meant + "?"));
    }

    private void checkSubscription(SubscriptionConfig subscription) {
        String section = "subscriptions." + subscription.name();
        RoutesConfig routes = config.router().routes();
        for (String pattern : subscription.events()) {
            // Received events need no rule.
            if (routes.byDefault() == RoutesConfig.Default.NONE
                    && !InboundConfig.isConfigured(config)
                    && routes.rules().stream()
                            .noneMatch(rule -> hasDestination(rule) && mayOverlap(rule.pattern(), pattern))) {
                warn(
                        section + ".events: " + pattern,
                        "no rule routes these events and router.routes.default is none; add a rule with a topic");
            }
        }
        for (String text : new TreeSet<>(subscription.missing().switchedOff().keySet())) {
            checkEventName(section + ".switched-off." + text, text, subscription);
        }
        forLimitedNames(subscription.name(), (key, text) -> checkEventName(key, text, subscription));
    }

    private void checkEventName(String key, String text, SubscriptionConfig subscription) {
        if (checkValid(key, text, RowName::event)
                && subscription.events().stream().noneMatch(pattern -> mayOverlap(pattern, text))) {
            warn(key, "the subscription takes only %s; correct the name".formatted(subscription.events()));
        }
    }

    private void checkHttp() {
        HttpConfig http = config.http();
        String cause = "http.enabled is false; set it to true, or remove the setting";
        if (!http.enabled() && !http.host().equals(ConfigKeys.HTTP_HOST.defaultValue())) {
            warn("http.host", cause);
        }
        if (!http.enabled() && http.port() != 0 && !("" + http.port()).equals(ConfigKeys.HTTP_PORT.defaultValue())) {
            warn("http.port", cause);
        }
    }

    /** Whether some valid name matches. */
    private boolean checkValid(String key, String text, Function<String, RowName.Verdict> parser) {
        Optional<String> problem = new NamePattern(text).problem(parser);
        problem.ifPresent(cause -> warn(
                key,
                "it matches no valid name, because %s; write a name, or a pattern such as billing.*".formatted(cause)));
        return problem.isEmpty();
    }

    /** False only if no name can match both. Compares the text before the first wildcard, without versions. */
    private static boolean mayOverlap(String one, String other) {
        return mayInclude(one, other) || mayInclude(other, one);
    }

    private static boolean mayInclude(String wide, String narrow) {
        int wildcard = wide.indexOf('*');
        return wildcard >= 0
                ? narrow.startsWith(wide.substring(0, wildcard))
                : narrow.startsWith(unversioned(wide) + ".v")
                        || unversioned(narrow).equals(unversioned(wide));
    }

    private static String unversioned(String text) {
        return RowName.command(text).name().map(RowName::unversioned).orElse(text);
    }

    private void warn(String key, String cause) {
        warnings.add(key + " has no effect: " + cause);
    }
}
