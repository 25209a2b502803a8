package io.tailrace.proof.deployments;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Runs the commands that {@code status} or a refusal has printed, and no others. The operator knows what the releases
 * intend, and chooses among the commands accordingly. Not thread-safe.
 */
final class Operator {

    private static final Pattern ID = Pattern.compile("0{8}-0{4}-\\p{XDigit}{4}-0{4}-\\p{XDigit}{12}");

    private final Installation installation;
    private final Fleet executors;
    private final EffectLedger ledger;

    /** The subscription that takes the events of each handler, until a verb moves or ends the pattern. */
    private final Map<Handler, String> homes = new HashMap<>();

    /** Handlers that will not be deployed again. */
    private final Set<Handler> retired = new HashSet<>();

    private final Map<String, String> newNames = new HashMap<>();

    /** Printed and not yet run, such as a replay that has to wait for its handler. */
    private final Set<PrintedCommand> offered = new LinkedHashSet<>();

    private int commandsRun;

    Operator(Installation installation, Fleet executors, EffectLedger ledger) {
        this.installation = installation;
        this.executors = executors;
        this.ledger = ledger;
    }

    void noteStart(Release release) {
        release.handlers().forEach(homes::putIfAbsent);
    }

    void noteRename(String from, String to) {
        newNames.put(from, to);
    }

    void retire(Handler handler) {
        retired.add(handler);
    }

    /** Notes that a handler gets its events in this subscription, whether a verb has brought that about or not. */
    void noteHome(Handler handler, String subscription) {
        homes.put(handler, subscription);
    }

    boolean awaitsMove(Handler handler, Release release) {
        return !release.subscriptionOf(handler).equals(homes.get(handler));
    }

    /** Whether the subscription takes events for which the release has no handler, so that its keys may wait. */
    boolean lacksHandler(String subscription, Release release) {
        return homes.entrySet().stream()
                .anyMatch(home -> home.getValue().equals(subscription)
                        && !release.handlers().containsKey(home.getKey()));
    }

    /** Returns the retired handlers whose patterns are still open. */
    List<Handler> patternsToEnd() {
        return retired.stream().filter(homes::containsKey).toList();
    }

    int commandsRun() {
        return commandsRun;
    }

    /** Reads {@code status}, and runs the commands that suit the release. All executors must run that release. */
    void attend(Release release) {
        run("status");
        for (PrintedCommand command : List.copyOf(offered)) {
            boolean hasRun = switch (command.verb()) {
                case "replay" -> replay(command, release);
                case "forget" -> endPattern(command);
                default -> command.option("--pattern").isEmpty() ? rename(command, release) : move(command, release);
            };
            if (hasRun) {
                offered.remove(command);
            }
        }
    }

    private boolean replay(PrintedCommand command, Release release) {
        if (!release.handles(command.option("--channel"), command.option("--name"))) {
            return false;
        }
        noteLetters();
        noteLetters(act(command).text());
        return true;
    }

    private boolean endPattern(PrintedCommand command) {
        Optional<Handler> ended = patternsToEnd().stream()
                .filter(handler -> isAbout(command, handler))
                .findAny();
        if (ended.isPresent() && act(command).exitCode() == 0) {
            homes.remove(ended.get());
        }
        return ended.isPresent();
    }

    private boolean move(PrintedCommand command, Release release) {
        String to = command.parameter(1);
        Optional<Handler> moved = release.handlersOf(to).stream()
                .filter(handler -> isAbout(command, handler) && !to.equals(newNames.get(command.parameter(0))))
                .findAny();
        moved.ifPresent(handler -> {
            handOver(command, release);
            homes.put(handler, to);
        });
        return moved.isPresent();
    }

    private boolean rename(PrintedCommand command, Release release) {
        String from = command.parameter(0);
        String to = newNames.get(from);
        if (to == null
                || !homes.containsValue(from)
                || !release.subscriptions().contains(to)
                || !(command.parameter(1).equals(to) || command.parameter(1).startsWith("<"))) {
            return false;
        }
        handOver(command.withParameter(1, to), release);
        homes.replaceAll((_, home) -> home.equals(from) ? to : home);
        return true;
    }

    private boolean isAbout(PrintedCommand command, Handler handler) {
        return command.parameter(0).equals(homes.get(handler))
                && command.option("--pattern").equals(handler.event());
    }

    /** Runs a move or a rename. If the verb refuses because executors run, they are stopped for it. */
    private void handOver(PrintedCommand command, Release release) {
        noteLetters();
        Installation.Output first = act(command);
        if (first.exitCode() == 0) {
            return;
        }
        if (!first.text().contains("executor")) {
            throw new Stalled("a printed command failed: " + first.text().strip());
        }
        installation.log("the operator stops the executors");
        executors.stop(release, 2);
        noteLetters();
        Installation.Output second = act(command);
        if (second.exitCode() != 0) {
            throw new Stalled("a printed command failed while no executor ran: "
                    + second.text().strip());
        }
        executors.start(release, 2);
    }

    /** Only tells the checks which events were set aside. */
    private void noteLetters() {
        noteLetters(installation
                .run("dlq", "list", "--reason=handler-missing", "--output=json")
                .text());
    }

    private void noteLetters(String text) {
        ID.matcher(text).results().forEach(id -> ledger.noteSetAside(Load.numberOf(UUID.fromString(id.group()))));
    }

    private Installation.Output act(PrintedCommand command) {
        Installation.Output output = run(command.arguments());
        commandsRun++;
        installation.log("the operator runs tailrace %s: exit code %d"
                .formatted(String.join(" ", command.arguments()), output.exitCode()));
        return output;
    }

    private Installation.Output run(String... arguments) {
        Installation.Output output = installation.run(arguments);
        offered.addAll(PrintedCommand.allIn(output.text()));
        return output;
    }
}
