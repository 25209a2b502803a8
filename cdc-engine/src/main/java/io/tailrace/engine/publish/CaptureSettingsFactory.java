package io.tailrace.engine.publish;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.engine.mapping.CaptureSettings;
import io.tailrace.engine.mapping.RecordSizeLimit;

/** Derives {@link CaptureSettings} from the configuration, so that streaming and recovery map a row to the same record. */
public final class CaptureSettingsFactory {

    private CaptureSettingsFactory() {}

    public static CaptureSettings of(TailraceConfig config, int epoch, int maxRecordBytes) {
        Topics topics = config.topicNames();
        return new CaptureSettings(
                config.ceSource(),
                topics.rawEvents(),
                topics.rawCommands(),
                config.source().tables(),
                config.outbox().mode(),
                config.slot(),
                epoch,
                new RecordSizeLimit(maxRecordBytes));
    }
}
