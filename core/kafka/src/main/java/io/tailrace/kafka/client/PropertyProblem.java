package io.tailrace.kafka.client;

/**
 * An invalid entry of {@code kafka.properties}.
 *
 * @param dependsOnMachine the entry names a key store, trust store or class that another machine may have
 */
public record PropertyProblem(String key, String message, boolean dependsOnMachine) {

    @Override
    public String toString() {
        return key + ": " + message;
    }
}
