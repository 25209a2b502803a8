package io.tailrace.formats.avro;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.name.RowName;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.Format;
import io.tailrace.formats.schema.TypeChoice;
import java.util.List;
import java.util.Map;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;

/** Compiles {@code .avsc} files. Thread-safe. */
public final class AvroFormat implements Format {

    /** Avro's messages quote whole schemas. */
    private static final int MAX_MESSAGE_LENGTH = 300;

    private static final String FIX =
            "move the list to a file in a subdirectory, and leave only the record's full name here, in quotation marks";

    @Override
    public String ending() {
        return ".avsc";
    }

    @Override
    public String registryType() {
        return "AVRO";
    }

    @Override
    public String contentType() {
        return "application/avro";
    }

    @Override
    public Compiled compile(String root, Map<String, String> files, String event) throws InvalidContractException {
        return compile(root, files, event, List.of());
    }

    @Override
    public ContractCompiler forDirectory(Map<String, String> files, List<RowName> events) {
        return (root, event) -> compile(root, files, event, events);
    }

    private static Compiled compile(String root, Map<String, String> files, String event, List<RowName> events)
            throws InvalidContractException {
        AvroFiles parsed = new AvroFiles(root, files);
        boolean isContract = !event.isEmpty();
        List<ListedRecord> records = isContract ? ListedRecord.lastFirst(parsed) : List.of();
        return records.isEmpty()
                ? compileType(parsed, parsed.rootJson(), isContract)
                : new TypeChoice(root, event, events).compile(records, List.of(), FIX);
    }

    /** A registry's schema is only read with, so it need not pass the checks that protect a contract's author. */
    static Compiled compileType(AvroFiles files, JsonNode type, boolean isContract) throws InvalidContractException {
        Linker.Linked linked = Linker.link(files, type, isContract);
        Schema schema = parse(files.root(), linked.text(), isContract);
        return new CompiledAvro(schema, TypeCompiler.compile(files.root(), schema, linked, isContract));
    }

    private static Schema parse(String file, String text, boolean isContract) throws InvalidContractException {
        try {
            return new Schema.Parser(isContract ? NameValidator.UTF_VALIDATOR : NameValidator.NO_VALIDATION)
                    .setValidateDefaults(false)
                    .parse(text);
        } catch (RuntimeException e) {
            String message = String.valueOf(e.getMessage()).replaceAll("\\s+", " ");
            throw new InvalidContractException(file + ": not an Avro schema: "
                    + message.substring(0, Math.min(message.length(), MAX_MESSAGE_LENGTH)));
        }
    }
}
