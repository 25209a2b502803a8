package io.tailrace.formats.schema;

import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.name.RowName;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which of a file's messages or records is the event's. Two facts can show it: a type has the event's name, or
 * the leading type contains all others. In doubt, the choice is that of every earlier release, because an installation
 * may be running with it, and the result is an {@link AssumedType}.
 */
public final class TypeChoice {

    private static final Pattern VERSION = Pattern.compile("\\.v([0-9]{1,10})\\.[^.]+$");

    /** Words that teams append to the name of every event's type. */
    private static final String SUFFIX = "(event|message|msg|payload|data|record|proto|avro|model)*+";

    private static final int MAX_LISTED = 10;

    private static final long NO_VERSION = -1;
    private static final long OTHER_NAME = -2;

    private final String lastSegment;
    private final long version;
    private final Pattern eventName;
    private final List<RowName> events;

    /** A type at the top of a file. */
    public interface Candidate {

        String fullName();

        Set<String> fieldNames();

        /** The full names of this type and of all that it contains, directly or not. */
        Set<String> contents();

        /** The same, and those that only declare one of them. */
        default Set<String> contentsAndScopes() {
            return contents();
        }

        /** Empty if the type is invalid. */
        List<String> secretPaths();

        Compiled compile() throws InvalidContractException;
    }

    /**
     * @param file the contract's, whose name has the version
     * @param event without a version
     * @param events those of all contracts in the directory
     */
    public TypeChoice(String file, String event, List<RowName> events) {
        Matcher versioned = VERSION.matcher(file);
        this.version = versioned.find() ? Long.parseLong(versioned.group(1)) : 1;
        this.lastSegment = lastLetters(event);
        this.eventName = namesOf(event);
        this.events = events;
    }

    /**
     * Compiles the event's type.
     *
     * @param own those of the contract's file, beginning with the leading type, which is Protobuf's first message and
     *     Avro's last record
     * @param imported these can only raise a doubt
     * @param fix says how a file states its type
     */
    public Compiled compile(List<? extends Candidate> own, List<? extends Candidate> imported, String fix)
            throws InvalidContractException {
        List<? extends Candidate> named = namedLikeTheEvent(own);
        List<? extends Candidate> rivals = rivalsIn(own);
        Optional<? extends Candidate> exact =
                named.stream().filter(this::isExact).findFirst();
        if (exact.isPresent()) {
            // A name with only a suffix or a version is not that of another event.
            List<? extends Candidate> ofOtherEvents = named.stream()
                    .filter(each -> isExact(each) || !hasOnlySuffix(each))
                    .toList();
            return rivals.size() == 1
                    ? exact.get().compile()
                    : assume(exact.get(), rivals, fix, sharesAField(exact.get(), ofOtherEvents));
        }
        Candidate leading = own.getFirst();
        if (named.isEmpty()) {
            return compileUnnamed(own, rivalsIn(imported), fix);
        }
        if (named.contains(leading) && usesAll(leading, named)) {
            return containsAll(leading, rivals) ? leading.compile() : assume(leading, rivals, fix, false);
        }
        // If either uses the other, the payloads may have the shape of either.
        if (named.size() == 1 && !areNested(leading, named.getFirst())) {
            return compileNamed(named.getFirst(), own, fix);
        }
        return containsAll(leading, own) && !sharesAField(leading, rivals) && !isNamedLikeAnotherEvent(leading)
                ? envelope(leading, rivals)
                : assume(leading, rivals, fix, sharesAField(leading, named));
    }

    /** Compiles the only type that is {@linkplain #namedLikeTheEvent named like the event}, or the only one at all. */
    public Compiled compileNamed(Candidate named, List<? extends Candidate> all, String fix)
            throws InvalidContractException {
        List<? extends Candidate> rivals = rivalsIn(all);
        return rivals.size() > 1 ? assume(named, rivals, fix, false) : named.compile();
    }

    /** No type of the contract's own file is named like the event. */
    private Compiled compileUnnamed(List<? extends Candidate> own, List<? extends Candidate> imported, String fix)
            throws InvalidContractException {
        Candidate leading = own.getFirst();
        List<Candidate> all = new ArrayList<>(own);
        all.addAll(imported);
        if (!containsAll(leading, own)) {
            boolean mayBeShared = usesAll(leading, own) && !isNamedLikeAnotherEvent(leading);
            return assume(leading, all, fix, !mayBeShared && sharesAField(leading, own));
        }
        // Several events may rightly share a type that contains its whole file, so these doubts stop no process.
        if (all.size() > 1 && isNamedLikeAnotherEvent(leading)) {
            return assume(leading, all, fix, false);
        }
        if (imported.isEmpty()) {
            return leading.compile();
        }
        return containsAll(leading, imported) && !sharesAField(leading, imported)
                ? envelope(leading, imported)
                : assume(leading, imported, fix, false);
    }

    /**
     * Returns the types with a name such as OrderPlaced, SalesOrderPlacedEvent or OrderPlacedV2. Beside the exact name,
     * only a name with the contract's version or with more segments of the event's name counts.
     */
    public <T extends Candidate> List<T> namedLikeTheEvent(List<T> all) {
        boolean hasExact = all.stream().anyMatch(this::isExact);
        return all.stream()
                .filter(each -> versionOf(each) == version
                        || (versionOf(each) == NO_VERSION && (!hasExact || isExact(each) || !hasOnlySuffix(each))))
                .toList();
    }

    /**
     * Returns the types that are named like the event, and those that raise a doubt but never change the choice or stop a
     * process. These have an earlier version, or add a suffix to the exact name without being nested with its type.
     */
    private <T extends Candidate> List<T> rivalsIn(List<T> all) {
        boolean hasUnversioned = all.stream().anyMatch(each -> versionOf(each) == NO_VERSION);
        boolean hasOwnVersion = all.stream().anyMatch(each -> versionOf(each) == version);
        // An event can get a new version and keep its type, so for version 3, PaidV2 is as likely as Paid.
        long oldest = hasUnversioned && !hasOwnVersion ? 2 : version;
        Optional<T> exact = all.stream().filter(this::isExact).findFirst();
        return all.stream()
                .filter(each -> {
                    long named = versionOf(each);
                    return named == NO_VERSION
                            ? isExact(each) || !hasOnlySuffix(each) || exact.isEmpty() || !areNested(exact.get(), each)
                            : named >= oldest && named <= version;
                })
                .toList();
    }

    /** Lists names for an error. */
    public static String list(List<String> names) {
        return names.stream().limit(MAX_LISTED).collect(Collectors.joining(", "))
                + (names.size() > MAX_LISTED ? " and " + (names.size() - MAX_LISTED) + " more" : "");
    }

    private static Compiled assume(
            Candidate assumed, List<? extends Candidate> rivals, String fix, boolean isConfusable)
            throws InvalidContractException {
        List<String> names = Stream.concat(Stream.of(assumed), rivals.stream())
                .map(Candidate::fullName)
                .distinct()
                .toList();
        String doubt = "the file does not show which of %s is the event's type; %s".formatted(list(names), fix);
        Compiled compiled = assumed.compile();
        return new AssumedType(compiled, secretsOf(compiled, rivals), Optional.of(doubt), isConfusable);
    }

    private static Compiled envelope(Candidate envelope, List<? extends Candidate> parts)
            throws InvalidContractException {
        Compiled compiled = envelope.compile();
        return new AssumedType(compiled, secretsOf(compiled, parts), Optional.empty(), false);
    }

    private static List<String> secretsOf(Compiled assumed, List<? extends Candidate> rivals) {
        Set<String> secrets = new TreeSet<>(assumed.secretPaths());
        rivals.forEach(rival -> secrets.addAll(rival.secretPaths()));
        return List.copyOf(secrets);
    }

    private static boolean sharesAField(Candidate type, List<? extends Candidate> rivals) {
        return rivals.stream()
                .anyMatch(each -> !each.equals(type) && !Collections.disjoint(type.fieldNames(), each.fieldNames()));
    }

    private static boolean containsAll(Candidate type, List<? extends Candidate> parts) {
        Set<String> contents = type.contents();
        return parts.stream().allMatch(each -> contents.contains(each.fullName()));
    }

    /** Unlike {@link #containsAll}, it is enough to use a type that is declared inside the part. */
    private static boolean usesAll(Candidate type, List<? extends Candidate> parts) {
        Set<String> used = type.contentsAndScopes();
        return parts.stream().allMatch(each -> used.contains(each.fullName()));
    }

    private static boolean areNested(Candidate one, Candidate other) {
        return usesAll(one, List.of(other)) || usesAll(other, List.of(one));
    }

    private static Pattern namesOf(String event) {
        List<String> endings = new ArrayList<>();
        for (int i = 0; i < event.length(); i++) {
            if (i == 0 || event.charAt(i - 1) == '.') {
                endings.add(Pattern.quote(letters(event.substring(i))));
            }
        }
        return Pattern.compile(
                "(%s)%s(v(?<version>[1-9][0-9]{0,9}))?%s".formatted(String.join("|", endings), SUFFIX, SUFFIX));
    }

    /** Returns the version in a name like the event's, {@link #NO_VERSION} or {@link #OTHER_NAME}. */
    private long versionOf(Candidate type) {
        Matcher name = eventName.matcher(lastLetters(type.fullName()));
        if (!name.matches()) {
            return OTHER_NAME;
        }
        return name.group("version") == null ? NO_VERSION : Long.parseLong(name.group("version"));
    }

    private boolean isNamedLikeAnotherEvent(Candidate type) {
        String name = lastLetters(type.fullName());
        return versionOf(type) == OTHER_NAME
                && events.stream()
                        .map(RowName::unversioned)
                        // The first test spares compiling a pattern for each pair of contracts.
                        .anyMatch(event -> name.contains(lastLetters(event))
                                && namesOf(event).matcher(name).matches());
    }

    private boolean hasOnlySuffix(Candidate type) {
        return lastLetters(type.fullName()).startsWith(lastSegment);
    }

    private boolean isExact(Candidate type) {
        return lastLetters(type.fullName()).equals(lastSegment);
    }

    private static String lastLetters(String name) {
        return letters(name.substring(name.lastIndexOf('.') + 1));
    }

    private static String letters(String name) {
        return name.replace(".", "").replace("-", "").replace("_", "").toLowerCase(Locale.ROOT);
    }
}
