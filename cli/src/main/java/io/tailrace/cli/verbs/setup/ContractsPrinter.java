package io.tailrace.cli.verbs.setup;

import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.Table;
import io.tailrace.contract.Plural;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Contracts;
import io.tailrace.operations.contracts.ContractReport;
import io.tailrace.operations.contracts.ContractReport.Failure;
import io.tailrace.operations.contracts.ContractReport.Tried;
import java.time.Instant;
import java.util.List;

/** Prints the results of {@code contracts check}. Its JSON always has {@code passed}, {@code problems} and {@code contracts}. */
record ContractsPrinter(ResultPrinter output) {

    private static final Table<Contract> VALID = new Table<Contract>()
            .name("file", Contract::file)
            .name("record", Contract::recordName)
            .note("secrets", contract -> String.join(", ", contract.secretPaths()));

    private static final Table<Tried> TRIED = new Table<Tried>()
            .name("file", each -> each.contract().file())
            .whole("rows", Tried::rows)
            .whole("violating", Tried::violating)
            .note("note", ContractsPrinter::note);

    private static final Table<Failure> FAILURES = new Table<Failure>()
            .name("event", each -> each.event() + ".v" + each.version())
            .whole("rows", Failure::rows)
            .whole("first row", each -> each.rowIds().getFirst())
            .optional()
            .note("violation", each -> each.path() + ": expected " + each.expected());

    void printInvalid(List<String> problems) {
        if (output.isJson()) {
            output.printJson(result(false, problems, List.of()));
        } else {
            problems.forEach(problem -> output.out().println(SafeText.singleLine(problem)));
            output.printSummary("The contracts have " + Plural.of(problems.size(), "problem") + ".");
        }
    }

    void printValid(Contracts contracts) {
        List<Contract> all = contracts.all();
        if (output.isJson()) {
            output.printJson(result(
                    true, List.of(), all.stream().map(ContractsPrinter::row).toList()));
        } else {
            output.printTable(all, VALID);
            all.forEach(this::printWarnings);
            output.printSummary(Plural.of(all.size(), "valid contract") + ". Add --since 7d to check real events too.");
        }
    }

    void print(ContractReport report, Instant since) {
        if (output.isJson()) {
            output.printJson(json(report, since));
            return;
        }
        output.printTable(report.contracts(), TRIED);
        report.contracts().forEach(each -> printWarnings(each.contract()));
        if (!report.failures().isEmpty()) {
            output.out().println();
            output.printTable(report.failures(), FAILURES);
        }
        if (report.checked() == 0) {
            output.printSummary(
                    "Nothing was checked, because the raw topic has no event for these contracts since then.");
        } else {
            output.printSummary("Checked %s, and found %,d with a violation. The oldest event in the window: %s."
                    .formatted(Plural.of(report.checked(), "event"), report.violating(), output.text(report.oldest())));
        }
        if (report.hasMoreFailures()) {
            output.printSummary("There are more kinds of violation than the list can hold.");
        }
        if (report.omitted() > 0) {
            output.printSummary("Not checked: %s with a payload too large for the raw topic."
                    .formatted(Plural.of(report.omitted(), "event")));
        }
        if (!report.isComplete()) {
            output.printSummary(
                    "Kafka stopped answering before the topic's end: check the brokers and repeat the command.");
        }
    }

    private void printWarnings(Contract contract) {
        for (String warning : contract.warnings()) {
            output.out().println(SafeText.singleLine("warning: " + contract.file() + ": " + warning));
        }
    }

    private static OutputRow json(ContractReport report, Instant since) {
        List<OutputRow> contracts = report.contracts().stream()
                .map(each -> row(each.contract())
                        .with("rowVersion", each.rowVersion())
                        .with("rows", each.rows())
                        .with("violating", each.violating()))
                .toList();
        List<OutputRow> failures = report.failures().stream()
                .map(each -> new OutputRow()
                        .with("event", each.event())
                        .with("version", each.version())
                        .with("path", each.path())
                        .with("expected", each.expected())
                        .with("rows", each.rows())
                        .with("rowIds", each.rowIds()))
                .toList();
        return result(report.passes(), List.of(), contracts)
                .with("failures", failures)
                .with("moreFailures", report.hasMoreFailures())
                .with("checked", report.checked())
                .with("violating", report.violating())
                .with("omitted", report.omitted())
                .with("since", since)
                .with("oldest", report.oldest())
                .with("complete", report.isComplete());
    }

    private static OutputRow result(boolean hasPassed, List<String> problems, List<OutputRow> contracts) {
        return new OutputRow()
                .with("passed", hasPassed)
                .with("problems", problems)
                .with("contracts", contracts);
    }

    private static OutputRow row(Contract contract) {
        return new OutputRow()
                .with("event", contract.name())
                .with("version", contract.version())
                .with("file", contract.file())
                .with("record", contract.recordName())
                .with("secrets", contract.secretPaths())
                .with("warnings", contract.warnings());
    }

    private static String note(Tried tried) {
        return tried.rowVersion() == tried.contract().version()
                ? ""
                : "has no rows yet; tried on those of version " + tried.rowVersion();
    }
}
