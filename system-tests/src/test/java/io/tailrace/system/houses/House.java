package io.tailrace.system.houses;

import java.util.Arrays;
import java.util.List;

/**
 * A combination of PostgreSQL version, Kafka version and server traits that Tailrace is tested on. Every setup has
 * minimal privileges, SCRAM logins, an authorizer, and no automatic topic creation by the broker.
 */
record House(String name, String postgres, String kafka, List<Trait> traits) {

    /** The version on the class path of the tests. */
    static final String BUILT_IN = "built-in";

    private static final List<House> ALL = List.of(
            new House("strict", BUILT_IN, BUILT_IN, List.of(Trait.TLS)),
            new House("rds", "15.20.0", "3.7.2", List.of(Trait.RDS, Trait.PUBLICATIONS, Trait.LOST_SLOT)),
            new House("managed", "16.16.0", "3.9.2", List.of(Trait.MANAGED, Trait.SESSION_POOL, Trait.TOPIC_POLICY)),
            new House("pooled", "17.12.0", "4.0.2", List.of(Trait.MANAGED, Trait.TRANSACTION_POOL)),
            new House("hardened", "18.7.0", "4.4.0", List.of(Trait.HARDENED, Trait.GIVEN_TOPICS, Trait.LOST_SLOT)));

    static List<House> select(String names) {
        return names.equals("all")
                ? ALL
                : Arrays.stream(names.split("[ ,]+")).map(House::named).toList();
    }

    private static House named(String name) {
        return ALL.stream()
                .filter(house -> house.name.equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("Unknown setup '" + name + "'. Choose from "
                        + ALL.stream().map(House::name).toList()));
    }

    boolean has(Trait trait) {
        return traits.contains(trait);
    }

    boolean hasPooler() {
        return has(Trait.SESSION_POOL) || has(Trait.TRANSACTION_POOL);
    }
}
