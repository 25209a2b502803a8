package io.tailrace.proof.deployments;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PrintedCommandTest {

    @Test
    void findsCommandsOnLinesInQuotesAndInSentences() {
        String printed = """
                  Run 'tailrace subscriptions rename a b --pattern shop.x', or ./tailrace subscriptions rename a <new name>.
                  Otherwise run tailrace subscriptions forget a --pattern 'shop.*' --why <reason> --dry-run to see the loss.
                  $ tailrace dlq replay --channel=a --name shop.x --reason handler-missing
                """;

        assertThat(PrintedCommand.allIn(printed))
                .map(command -> String.join(" ", command.arguments()))
                .containsExactly(
                        "subscriptions rename a b --pattern=shop.x",
                        "subscriptions rename a <new name>",
                        "subscriptions forget a --pattern=shop.* --why=deployment",
                        "dlq replay --channel=a --name=shop.x --reason=handler-missing");
    }
}
