package io.tailrace.operations;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.redact.DeclaredSecret;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.schema.SecretTable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Reads the secrets that are declared in the databases, for whatever shows a row to an operator. */
public final class StoredSecrets {

    private StoredSecrets() {}

    /** @throws OperationFailedException if the database does not answer */
    public static List<DeclaredSecret> read(SourceConfig source, OperatorDatabase database) {
        return database.call("reading the paths of secrets", new SecretTable(source.tables())::read);
    }

    /**
     * Returns the paths to hide in a row from a table: those of the settings and of each source.
     *
     * @throws OperationFailedException if a database does not answer
     */
    public static Secrets toHide(TailraceConfig config) {
        return toHide(config, failure -> {
            throw failure;
        });
    }

    /** The same for a record from Kafka. A database may be down, because the record names its own paths too. */
    public static Secrets toHide(TailraceConfig config, Consumer<OperationFailedException> onFailure) {
        List<DeclaredSecret> stored = new ArrayList<>();
        for (SourceConfig source : config.sources()) {
            try {
                stored.addAll(read(source, new OperatorDatabase(source)));
            } catch (OperationFailedException e) {
                onFailure.accept(e);
            }
        }
        return config.redact().with(stored).hidden();
    }
}
