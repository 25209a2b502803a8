package io.tailrace.cli.verbs.inspect;

import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.TextWidth;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.record.InboundOutcome;
import io.tailrace.operations.inbound.InboundTopic;
import io.tailrace.operations.status.Concern;
import io.tailrace.operations.status.FlowReport.Stage;
import io.tailrace.operations.status.InboundConcerns;
import io.tailrace.operations.status.StatusVerdict;
import io.tailrace.operations.status.Throughput;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;

/** Prints the beginning of {@code status}: the verdict, the other concerns, and whether each part keeps up. */
record VerdictPrinter(ResultPrinter output) {

    void print(StatusVerdict verdict) {
        Concern headline = verdict.headline();
        String level = headline.kind().level().name() + ": ";
        output.printWrapped(level, output.text(headline.title().text()));
        printExplanation(headline);
        if (!verdict.others().isEmpty()) {
            output.out().printf("%nAlso needs attention:%n");
        }
        for (Concern other : verdict.others()) {
            output.printWrapped("- ", output.text(other.title().text()));
            printExplanation(other);
        }
        output.out().printf("%nIs it keeping up? %s.%n", verdict.keepingUp());
        printStages(verdict.flow().stages());
        for (InboundTopic topic : verdict.inbound()) {
            output.printWrapped(
                    "  ",
                    "Inbound %s, topic %s: %s. %s"
                            .formatted(
                                    topic.inbound(),
                                    topic.topic(),
                                    topic.condition().state(),
                                    InboundConcerns.summary(topic)));
        }
    }

    private void printExplanation(Concern concern) {
        concern.details().forEach(detail -> output.printWrapped("    ", output.text(detail.text())));
        if (!concern.remedy().isEmpty()) {
            output.printWrapped("  ", ProgramName.inMessage(concern.remedy()));
        }
        if (!concern.command().isEmpty()) {
            printCommand(concern.command());
        }
        if (!concern.alternative().isEmpty()) {
            output.out().println("  or");
            printCommand(concern.alternative());
        }
    }

    /** Not wrapped, so that it can be copied. */
    private void printCommand(String command) {
        output.out()
                .println("  $ "
                        + SafeText.singleLine(command)
                                .replaceFirst("^tailrace", Matcher.quoteReplacement(ProgramName.get())));
    }

    /** A table would cut off the end of a long line, which is the forecast. */
    private void printStages(List<Stage> stages) {
        List<Function<Stage, String>> columns = List.of(
                Stage::name,
                stage -> stage.state().text(),
                stage -> stage.throughput().rateText());
        for (Stage stage : stages) {
            StringBuilder start = new StringBuilder("  ");
            for (Function<Stage, String> column : columns) {
                int width = stages.stream()
                        .map(column)
                        .mapToInt(TextWidth::of)
                        .max()
                        .orElse(0);
                start.append(TextWidth.pad(column.apply(stage), width + 2));
            }
            output.printWrapped(start.toString(), stage.throughput().backlogText());
        }
    }

    static OutputRow json(StatusVerdict verdict) {
        return json(verdict.headline())
                .with(
                        "others",
                        verdict.others().stream().map(VerdictPrinter::json).toList())
                .with(
                        "parts",
                        verdict.flow().stages().stream()
                                .map(VerdictPrinter::json)
                                .toList())
                .with(
                        "inbound",
                        verdict.inbound().stream().map(VerdictPrinter::json).toList());
    }

    private static OutputRow json(InboundTopic topic) {
        return new OutputRow()
                .with("source", topic.source())
                .with("name", topic.inbound())
                .with("topic", topic.topic())
                .with("state", topic.condition().state())
                .with("mostRecords", topic.lag().map(InboundTopic.Lag::offsets))
                .with("delayMs", topic.lag().map(lag -> lag.oldest().toMillis()))
                .with("droppedRepeats", topic.lastDay().of(InboundOutcome.REPEATED))
                .with("droppedByEventId", topic.lastDay().of(InboundOutcome.MERGED))
                .with("droppedOwn", topic.lastDay().of(InboundOutcome.OWN))
                .with("keptWithSharedId", topic.lastDay().of(InboundOutcome.SHARED));
    }

    private static OutputRow json(Concern concern) {
        return new OutputRow()
                .with("level", concern.kind().level().text())
                .with("kind", concern.kind().text())
                .with("title", concern.title().text())
                .with(
                        "details",
                        concern.details().stream().map(Concern.Line::text).toList())
                .with("remedy", concern.remedy())
                .with("command", concern.command())
                .with("alternative", concern.alternative());
    }

    private static OutputRow json(Stage stage) {
        Throughput throughput = stage.throughput();
        return new OutputRow()
                .with("name", stage.name())
                .with("state", stage.state().text())
                .with("rowsPerSecond", throughput.rate().stream().boxed().findAny())
                .with("backlogRows", throughput.backlog())
                .with("delayMs", throughput.delay().map(Duration::toMillis))
                .with("timeToDrainMs", throughput.timeToDrain().map(Duration::toMillis));
    }
}
