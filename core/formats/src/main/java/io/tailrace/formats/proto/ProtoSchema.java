package io.tailrace.formats.proto;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.Violation;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.Rounding;
import io.tailrace.formats.schema.SecretFinder;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A linked {@code .proto} file. It encodes one of its messages, and decodes whichever a record names. Immutable. */
final class ProtoSchema implements Compiled {

    private final FileDescriptor file;
    private final Source source;
    private final MessageTypes types;
    private final @Nullable Descriptor message;
    private final List<String> secretPaths;
    private final String fingerprint;
    private final List<String> warnings;
    private final Set<String> unusedMessages;

    /**
     * @param message null for a registry's file that declares none
     * @param unusedMessages the short names of those at the top of a file of which no payload has a part
     */
    ProtoSchema(
            ProtoFiles.Linked linked,
            ProtoDirectory directory,
            @Nullable Descriptor message,
            List<String> warnings,
            Set<String> unusedMessages)
            throws InvalidContractException {
        this.file = linked.file();
        this.source = Objects.requireNonNull(linked.source());
        this.types = directory.typesOf(file);
        this.message = message;
        this.warnings = warnings;
        this.unusedMessages = unusedMessages;
        this.secretPaths = message == null ? List.of() : secretsOf(message, types);
        this.fingerprint = directory.fingerprintOf(file);
    }

    static List<String> secretsOf(Descriptor message, MessageTypes types) {
        return SecretFinder.<Object>find(message, (element, node) -> describe(types, element, node));
    }

    @Override
    public List<String> warnings() {
        return warnings;
    }

    @Override
    public Checked check(JsonNode tree, Bytes json) {
        return Rounding.advise(encode(tree, false), () -> encode(tree, true));
    }

    @Override
    public Checked checkRounding(JsonNode tree, Bytes json) {
        return encode(tree, true);
    }

    private Checked encode(JsonNode tree, boolean rounds) {
        return message == null
                ? Checked.violates(Violation.ROOT, "a schema that declares a message")
                : new ProtoEncoder(types, !secretPaths.isEmpty(), rounds).encode(message, tree);
    }

    @Override
    public Decoded decode(Bytes body) {
        return ProtoDecoder.decode(file, types, body, false);
    }

    @Override
    public Decoded decodeWithDeclaredNames(Bytes body) {
        return ProtoDecoder.decode(file, types, body, true);
    }

    @Override
    public List<String> secretPaths() {
        return secretPaths;
    }

    @Override
    public String recordName() {
        return message == null ? "" : message.getFullName();
    }

    @Override
    public String fingerprint() {
        return fingerprint;
    }

    @Override
    public Source source() {
        return source;
    }

    @Override
    public String withoutUnusedTypes(String text) {
        return ProtoText.withoutMessages(text, unusedMessages);
    }

    /** @param element a message or a field */
    private static void describe(MessageTypes types, Object element, SecretFinder.Node<Object> node) {
        if (element instanceof FieldDescriptor field) {
            describe(field, node);
        } else if (element instanceof Descriptor type && types.shape(type).form() == Shape.Form.ANY) {
            types.all().forEach(node::somewhere);
        } else if (element instanceof Descriptor type) {
            for (FieldDescriptor field : type.getFields()) {
                node.field(field.getName(), field);
                if (!field.getJsonName().equals(field.getName())) {
                    node.field(field.getJsonName(), field);
                }
            }
        }
    }

    private static void describe(FieldDescriptor field, SecretFinder.Node<Object> node) {
        if (field.getOptions().getDebugRedact()) {
            node.secret();
        } else if (field.isMapField()) {
            node.somewhere(MessageTypes.keyOf(field));
            node.values(MessageTypes.valueOf(field));
        } else if (MessageTypes.isMessage(field) && field.isRepeated()) {
            node.elements(field.getMessageType());
        } else if (MessageTypes.isMessage(field)) {
            node.same(field.getMessageType());
        }
    }
}
