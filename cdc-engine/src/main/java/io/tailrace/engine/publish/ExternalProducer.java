package io.tailrace.engine.publish;

/** A transactional Kafka producer that the engine writes through but does not own, such as that of a Kafka Connect task. */
public interface ExternalProducer {

    /** The id that a successor must fence. */
    String transactionalId();

    /** @throws io.tailrace.contract.StartRefused if the producer cannot be used */
    void verify();

    /**
     * Returns the sink for one run of the engine.
     *
     * @throws org.apache.kafka.common.KafkaException while a transaction of an earlier run may still commit
     */
    RecordSink open();
}
