package io.tailrace.formats;

import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.format.Formats;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.RegistrySettings;
import io.tailrace.contract.format.SchemaStore;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.avro.AvroFormat;
import io.tailrace.formats.json.JsonSchemaFormat;
import io.tailrace.formats.proto.ProtoFormat;
import io.tailrace.formats.registry.HttpRegistry;
import io.tailrace.formats.schema.Format;
import java.time.Clock;
import java.util.List;
import java.util.Map;

/** The service that {@link Formats#require} finds: JSON Schema, Avro and Protobuf. Thread-safe. */
public final class BundledFormats implements Formats {

    @Override
    public Contracts load(Map<String, Bytes> files) throws InvalidContractException {
        return new ContractLoader(formats()).load(files);
    }

    @Override
    public Registry registry(RegistrySettings settings, SchemaStore store, Clock clock) {
        return new HttpRegistry(settings, store, clock, formats());
    }

    private static List<Format> formats() {
        return List.of(new JsonSchemaFormat(), new AvroFormat(), new ProtoFormat());
    }
}
