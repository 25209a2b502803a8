package io.tailrace.formats.avro;

import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.Format;
import java.util.Map;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;

/** Compiles {@code .avsc} files. Thread-safe. */
public final class AvroFormat implements Format {

    /** Avro's messages quote whole schemas. */
    private static final int MAX_MESSAGE_LENGTH = 300;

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
        // A registry's schema is only read with, so it need not pass the checks that protect a contract's author.
        boolean isContract = !event.isEmpty();
        Linker.Linked linked = Linker.link(new AvroFiles(root, files), event);
        Schema schema = parse(root, linked.text(), isContract);
        return new CompiledAvro(schema, TypeCompiler.compile(root, schema, linked.defaults(), isContract));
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
