package io.tailrace.connect;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigValue;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.ConnectorTransactionBoundaries;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.apache.kafka.connect.source.SourceConnector;

/** The Kafka Connect source connector that captures one database, with one {@link CaptureTask}. */
public final class CaptureConnector extends SourceConnector {

    static final String VERSION =
            Objects.requireNonNullElse(CaptureConnector.class.getPackage().getImplementationVersion(), "unknown");

    private Map<String, String> properties = Map.of();

    /** Called by Kafka Connect through reflection. */
    public CaptureConnector() {}

    @Override
    public String version() {
        return VERSION;
    }

    @Override
    public ConfigDef config() {
        return ConnectorSettings.definition();
    }

    @Override
    public Config validate(Map<String, String> given) {
        // Connect expects a value for each defined key, even if it is valid.
        Map<String, ConfigValue> values = new LinkedHashMap<>(config().validateAll(given));
        new ConnectorSettings(given).problems().forEach(problem -> values.put(problem.name(), problem));
        return new Config(List.copyOf(values.values()));
    }

    @Override
    public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> given) {
        return ExactlyOnceSupport.SUPPORTED;
    }

    @Override
    public ConnectorTransactionBoundaries canDefineTransactionBoundaries(Map<String, String> given) {
        return ConnectorTransactionBoundaries.SUPPORTED;
    }

    @Override
    public void start(Map<String, String> given) {
        properties = given;
    }

    @Override
    public Class<? extends Task> taskClass() {
        return CaptureTask.class;
    }

    /** Returns one task, because a slot has one reader. */
    @Override
    public List<Map<String, String>> taskConfigs(int maxTasks) {
        return List.of(properties);
    }

    @Override
    public boolean alterOffsets(Map<String, String> given, Map<Map<String, ?>, Map<String, ?>> offsets) {
        throw new ConnectException("These offsets only show Tailrace's position, so changing them would have no effect."
                + " To publish rows again or to skip a gap, see: tailrace engine recover --help");
    }

    @Override
    public void stop() {}
}
