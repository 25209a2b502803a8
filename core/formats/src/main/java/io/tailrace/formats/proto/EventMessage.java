package io.tailrace.formats.proto;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.TypeChoice;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A message that a contract can mean. It stands at the top of the contract's file or of an imported one. A nested
 * message cannot serve, because records name it by a position that the fingerprint does not cover.
 *
 * @param file the one that declares the message, and so the one that is registered
 */
record EventMessage(
        Descriptor type, ProtoFiles.Linked file, MessageTypes types, ProtoOptions options, ProtoDirectory directory)
        implements TypeChoice.Candidate {

    private static final String FIX = "add the line \"// tailrace:message <name>\"";

    /** Compiles the message that a contract's file states, or else the one that {@link TypeChoice} finds. */
    static Compiled find(String root, ProtoDirectory directory, TypeChoice choice) throws InvalidContractException {
        ProtoFiles files = new ProtoFiles(directory, true);
        ProtoFiles.Linked linked = files.link(root);
        MessageTypes types = directory.typesOf(linked.file());
        List<EventMessage> all = Stream.concat(Stream.of(linked), files.ownImports().stream())
                .flatMap(file -> file.file().getMessageTypes().stream()
                        .map(type -> new EventMessage(type, file, types, files.options(), directory)))
                .toList();
        if (all.isEmpty()) {
            throw new InvalidContractException(root + ": has no message; declare one for the event's payload, or"
                    + " import its file by the path within the directory");
        }
        List<String> stated = ProtoText.statedMessages(directory.texts().getOrDefault(root, ""));
        if (!stated.isEmpty()) {
            return stated(root, stated, all).compile();
        }
        int declared = linked.file().getMessageTypes().size();
        if (declared > 0) {
            Compiled chosen = choice.compile(all.subList(0, declared), all.subList(declared, all.size()), FIX);
            return refuseHolder(root, chosen, linked);
        }
        List<EventMessage> named = all.size() == 1 ? all : choice.namedLikeTheEvent(all);
        if (named.size() != 1) {
            throw new InvalidContractException("%s: the file does not show which of %s is the event's type; %s"
                    .formatted(root, list(named.isEmpty() ? all : named), FIX));
        }
        return choice.compileNamed(named.getFirst(), all, FIX);
    }

    @Override
    public String fullName() {
        return type.getFullName();
    }

    @Override
    public Set<String> fieldNames() {
        return types.shape(type).byName().keySet();
    }

    @Override
    public Set<String> contents() {
        // Many files wrap an enum or a part in a message without fields, only to give it a scope.
        return usedTypesWithScopes(scope -> scope.getFields().isEmpty());
    }

    @Override
    public Set<String> contentsAndScopes() {
        return usedTypesWithScopes(_ -> true);
    }

    private Set<String> usedTypesWithScopes(Predicate<Descriptor> counts) {
        Set<String> names = usedTypes();
        types.all().stream()
                .filter(scope -> counts.test(scope) && isOrDeclaresAny(scope, names))
                .map(Descriptor::getFullName)
                .toList()
                .forEach(names::add);
        return names;
    }

    /** Returns the full names of the messages and enums that a payload can have, apart from those in an Any. */
    private Set<String> usedTypes() {
        Set<String> names = new LinkedHashSet<>();
        Deque<Descriptor> reached = new ArrayDeque<>(List.of(type));
        while (!reached.isEmpty()) {
            Descriptor next = reached.remove();
            if (!names.add(next.getFullName())) {
                continue;
            }
            for (FieldDescriptor field : next.getFields()) {
                if (MessageTypes.isMessage(field)) {
                    reached.add(field.getMessageType());
                } else if (field.getType() == FieldDescriptor.Type.ENUM) {
                    names.add(field.getEnumType().getFullName());
                }
            }
        }
        return names;
    }

    /** Returns the short names of the messages at the top of the files of which no payload has a part. */
    private Set<String> unusedMessages() {
        Set<String> used = usedTypes();
        Set<String> unused = new HashSet<>();
        Set<String> needed = new HashSet<>();
        for (Descriptor each : types.all()) {
            if (each.getContainingType() == null) {
                (isOrDeclaresAny(each, used) ? needed : unused).add(each.getName());
            }
        }
        unused.removeAll(needed);
        return used.contains("google.protobuf.Any") ? Set.of() : Set.copyOf(unused);
    }

    private static boolean isOrDeclaresAny(Descriptor message, Set<String> names) {
        return names.contains(message.getFullName())
                || message.getEnumTypes().stream().anyMatch(each -> names.contains(each.getFullName()))
                || message.getNestedTypes().stream().anyMatch(each -> isOrDeclaresAny(each, names));
    }

    @Override
    public List<String> secretPaths() {
        return ProtoSchema.secretsOf(type, types);
    }

    @Override
    public Compiled compile() throws InvalidContractException {
        return new ProtoSchema(file, directory, type, options.warnings(contents()), unusedMessages());
    }

    private static EventMessage stated(String root, List<String> names, List<EventMessage> all)
            throws InvalidContractException {
        if (names.size() > 1) {
            throw new InvalidContractException(root + ": has several lines with tailrace:message; keep one");
        }
        String name = names.getFirst();
        List<EventMessage> found =
                all.stream().filter(each -> each.fullName().equals(name)).toList();
        if (found.isEmpty()) {
            found = all.stream()
                    .filter(each -> each.type.getName().equals(name))
                    .toList();
        }
        if (found.size() != 1) {
            throw new InvalidContractException(
                    "%s: tailrace:message must name one message at the top of this file or of an import; replace \"%s\" with one of %s"
                            .formatted(root, name, list(found.isEmpty() ? all : found)));
        }
        return found.getFirst();
    }

    /** A message without fields that declares other messages is their scope, and takes none of their payloads. */
    private static Compiled refuseHolder(String root, Compiled chosen, ProtoFiles.Linked file)
            throws InvalidContractException {
        for (Descriptor type : file.file().getMessageTypes()) {
            if (type.getFullName().equals(chosen.recordName())
                    && type.getFields().isEmpty()
                    && !type.getNestedTypes().isEmpty()) {
                throw new InvalidContractException(
                        "%s: %s only declares other messages; move the event's message to the top of the file, and %s"
                                .formatted(root, type.getFullName(), FIX));
            }
        }
        return chosen;
    }

    private static String list(List<EventMessage> messages) {
        return TypeChoice.list(messages.stream().map(EventMessage::fullName).toList());
    }
}
