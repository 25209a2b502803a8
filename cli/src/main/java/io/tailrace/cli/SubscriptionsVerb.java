package io.tailrace.cli;

import picocli.CommandLine.Command;

/** {@code subscriptions}: events that are handled, and those that are not for now. */
@Command(
        name = "subscriptions",
        description =
                "Subscriptions: stop their events by name, let them go on, list what is held, rerun past events, forget a removed one.",
        mixinStandardHelpOptions = true,
        subcommands = {
            SubscriptionsForgetVerb.class,
            SubscriptionsHeldVerb.class,
            SubscriptionsPauseVerb.class,
            SubscriptionsRerunVerb.class,
            SubscriptionsResumeVerb.class
        })
final class SubscriptionsVerb extends Group {}
