package io.tailrace.engine.publish;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.engine.capture.CaptureSettings;
import io.tailrace.engine.capture.SizeLimit;

/** Derives {@link CaptureSettings} from the configuration, so that streaming and recovery map a row to the same record. */
public final class RawSettings {

    private RawSettings() {}

    public static CaptureSettings of(TailraceConfig config, int epoch) {
        Topics topics = config.topicNames();
        return new CaptureSettings(
                config.ceSource(),
                topics.rawEvents(),
                topics.rawCommands(),
                config.source().tables(),
                config.outbox().mode(),
                config.slot(),
                epoch,
                new SizeLimit(RawProducer.largestRecord(
                        config.kafka(), config.topics().maxMessageBytes())));
    }
}
