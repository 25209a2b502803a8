package io.tailrace.formats.proto;

import com.google.protobuf.Descriptors.Descriptor;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.name.RowName;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.Format;
import io.tailrace.formats.schema.TypeChoice;
import java.util.List;
import java.util.Map;
import java.util.Set;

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

    @Override
    public Compiled compile(String root, Map<String, String> files, String event) throws InvalidContractException {
        if (!event.isEmpty()) {
            return forDirectory(files, List.of()).compile(root, event);
        }
        ProtoDirectory directory = new ProtoDirectory(files);
        ProtoFiles.Linked linked = new ProtoFiles(directory, false).link(root);
        List<Descriptor> messages = linked.file().getMessageTypes();
        return new ProtoSchema(linked, directory, messages.isEmpty() ? null : messages.getFirst(), List.of(), Set.of());
    }

    @Override
    public ContractCompiler forDirectory(Map<String, String> files, List<RowName> events) {
        ProtoDirectory directory = new ProtoDirectory(files);
        return (root, event) -> EventMessage.find(root, directory, new TypeChoice(root, event, events));
    }
}
