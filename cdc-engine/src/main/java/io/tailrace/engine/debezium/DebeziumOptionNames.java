package io.tailrace.engine.debezium;

import io.debezium.connector.postgresql.PostgresConnectorConfig;
import io.debezium.transforms.outbox.EventRouterConfigDefinition;

/** Tells the options that the bundled Debezium declares from those that it ignores, such as misspelt or removed ones. */
public final class DebeziumOptionNames {

    private DebeziumOptionNames() {}

    public static boolean isConnectorOption(String key) {
        return PostgresConnectorConfig.ALL_FIELDS.fieldWithName(key) != null;
    }

    /** @param key without the transform's prefix */
    public static boolean isRouterOption(String key) {
        return EventRouterConfigDefinition.configDef().names().contains(key);
    }
}
