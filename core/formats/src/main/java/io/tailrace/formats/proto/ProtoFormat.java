package io.tailrace.formats.proto;

import com.google.protobuf.Descriptors.Descriptor;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.Format;
import java.util.List;
import java.util.Map;

/** Contracts in proto2 and proto3. Thread-safe. */
public final class ProtoFormat implements Format {

    @Override
    public String ending() {
        return ".proto";
    }

    @Override
    public String registryType() {
        return "PROTOBUF";
    }

    @Override
    public String contentType() {
        return "application/protobuf";
    }

    /** The contract is the message named like the event's last segment, such as OrderPlaced; else the file's first. */
    @Override
    public Compiled compile(String root, Map<String, String> files, String event) throws InvalidContractException {
        boolean isContract = !event.isEmpty();
        ProtoFiles.Linked linked = new ProtoFiles(files, isContract).link(root);
        List<Descriptor> messages = linked.file().getMessageTypes();
        if (messages.isEmpty() && isContract) {
            throw new InvalidContractException(root + ": has no message; declare one for the event's payload");
        }
        String wanted = letters(event.substring(event.lastIndexOf('.') + 1));
        Descriptor message = messages.stream()
                .filter(each -> isContract && letters(each.getName()).equalsIgnoreCase(wanted))
                .findFirst()
                .orElse(messages.isEmpty() ? null : messages.get(0));
        return new ProtoSchema(linked, new MessageTypes(linked.file()), message);
    }

    private static String letters(String name) {
        return name.replaceAll("[-_]", "");
    }
}
