package io.tailrace.benchmarks.spring;

import io.tailrace.benchmarks.contender.FlakyRows;
import io.tailrace.benchmarks.contender.ResourceUsage;
import jakarta.persistence.EntityManager;
import org.springframework.transaction.annotation.Transactional;

/** The bean that the handlers of both services call. Thread-safe. */
class Effects {

    private final EntityManager entities;

    Effects(EntityManager entities) {
        this.entities = entities;
    }

    /** Joins the transaction of Tailrace's row. Under db-scheduler, which has none, it begins one. */
    @Transactional
    void write(Order order, String key, int attempt) {
        FlakyRows.failIfDue(key, order.rowNumber(), attempt);
        entities.persist(new Effect(order.rowNumber(), key, ResourceUsage.nowMicros()));
    }
}
