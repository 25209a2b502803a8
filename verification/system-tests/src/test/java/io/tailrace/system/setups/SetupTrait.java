package io.tailrace.system.setups;

/** An optional feature of a tested server setup, such as TLS or a connection pooler. */
enum SetupTrait {
    TLS("TLS, client certificates"),
    RDS("rds_replication (simulated)"),
    MANAGED("managed service without superuser (simulated)"),
    PUBLICATIONS("FOR ALL TABLES publication"),
    SESSION_POOL("PgBouncer session mode"),
    TRANSACTION_POOL("PgBouncer transaction mode"),
    HARDENED("hardened settings"),
    TOPIC_POLICY("topic policy"),
    LOST_SLOT("lost slot"),
    PRECREATED_TOPICS("topics.auto-create off");

    final String label;

    SetupTrait(String label) {
        this.label = label;
    }
}
