package io.tailrace.cli.verbs.setup;

import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.scripts.AclScript;
import io.tailrace.cli.scripts.TopicScript;
import io.tailrace.cli.scripts.User;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.schema.PartRoles;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code config print} verb, which prints the scripts that prepare the servers for a configuration. */
@Command(
        name = "print",
        description = {
            "Print the roles, grants, ACLs or topics that the configuration needs.",
            "The result is a script for psql or sh. Opens no connections."
        },
        footer = {
            "  tailrace config print roles | psql -d shop",
            "  tailrace config print grants --user executor=shop_app",
            "  tailrace config print acls > acls.sh"
        })
final class ConfigPrintVerb extends Verb {

    private static final String ALL = "all";

    enum Script {
        ROLES,
        GRANTS,
        ACLS,
        TOPICS
    }

    @Mixin
    private final MultiSourceOption config = new MultiSourceOption();

    @Parameters(
            paramLabel = "<script>",
            description = "roles (SQL for before the first migration), grants (SQL for after it), acls, "
                    + "or topics with their total of partitions and replicas.")
    private Script script = Script.ROLES;

    @Option(
            names = "--user",
            paramLabel = "<part>=<name>",
            description = "The role and principal of owner, engine, router, executor, operator or all "
                    + "(default: tailrace_<part>). Repeat it for each part.")
    private Map<String, String> users = Map.of();

    @Option(
            names = "--subscription",
            paramLabel = "<name>",
            converter = NameConverter.class,
            description = "A subscription that only an application declares. Repeat it for each.")
    private List<String> declared = List.of();

    @Option(
            names = "--topics-verbs",
            description =
                    "With acls: print instead the rights that the owner needs for `topics grow` and `topics move`.")
    private boolean isForTopicsVerbs;

    @Override
    public Integer call() {
        if (isForTopicsVerbs && script != Script.ACLS) {
            throw new UsageError("--topics-verbs applies only to acls");
        }
        users.forEach(ConfigPrintVerb::checkUser);
        declared.forEach(ConfigPrintVerb::checkSubscription);
        TailraceConfig loadedConfig = config.read();
        List<String> subscriptions = Stream.concat(loadedConfig.subscriptionNames().stream(), declared.stream())
                .distinct()
                .toList();
        PartRoles roles = new PartRoles(name(User.OWNER), name(User.ENGINE), name(User.EXECUTOR), name(User.OPERATOR));
        out().print(UsageError.ifInvalid(() -> switch (script) {
            case ROLES -> roles.createScript(source(loadedConfig).database());
            case GRANTS -> roles.grantScript(source(loadedConfig).tables());
            case ACLS ->
                isForTopicsVerbs
                        ? AclScript.forTopicsVerbs(loadedConfig, this::name)
                        : AclScript.of(loadedConfig, subscriptions, this::name);
            case TOPICS -> TopicScript.of(loadedConfig, subscriptions);
        }));
        if (script == Script.ACLS) {
            AclScript.gap(loadedConfig).ifPresent(gap -> err().println("warning: " + gap));
        }
        return ExitCodes.OK;
    }

    private String name(User user) {
        return users.getOrDefault(user.label(), users.getOrDefault(ALL, "tailrace_" + user.label()));
    }

    private static SourceConfig source(TailraceConfig config) {
        if (config.sources().size() > 1) {
            throw new UsageError("SQL is for one database: select one with --source (%s)"
                    .formatted(String.join(
                            ", ",
                            config.sources().stream().map(SourceConfig::name).toList())));
        }
        return config.source();
    }

    private static void checkUser(String part, String name) {
        List<String> parts = Stream.of(User.values()).map(User::label).toList();
        if (!part.equals(ALL) && !parts.contains(part)) {
            throw new UsageError(
                    "--user knows no part '%s': use %s or %s".formatted(part, String.join(", ", parts), ALL));
        }
        // PostgreSQL reads public as every role, even in quotes, and Kafka reads * as every principal.
        if (name.isBlank() || name.equals("public") || name.equals("*")) {
            throw new UsageError("--user %s needs the name of one role or principal, not '%s'".formatted(part, name));
        }
    }

    private static void checkSubscription(String name) {
        if (!Topics.isSubscriptionName(name)) {
            throw new UsageError("--subscription '%s' is invalid: %s".formatted(name, Topics.SUBSCRIPTION_NAME_RULE));
        }
    }
}
