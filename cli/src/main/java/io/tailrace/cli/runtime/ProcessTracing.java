package io.tailrace.cli.runtime;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.autoconfigure.AutoConfiguredOpenTelemetrySdk;
import io.opentelemetry.sdk.autoconfigure.spi.ConfigProperties;
import io.opentelemetry.sdk.autoconfigure.spi.ConfigurationException;
import io.opentelemetry.sdk.resources.Resource;
import io.tailrace.client.trace.Tracing;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.webhook.WebhookHandler;
import io.tailrace.kafka.client.OpenTelemetryAgent;
import io.tailrace.opentelemetry.OpenTelemetryTracing;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceConfigurationError;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives the process's executor the OpenTelemetry Java agent, or else an OTLP exporter if an endpoint is set. */
final class ProcessTracing implements AutoCloseable {
    static final ProcessTracing OFF = new ProcessTracing(null, () -> {});

    private static final Logger LOG = LoggerFactory.getLogger(ProcessTracing.class);

    private final @Nullable Tracing tracing;
    private final Runnable onClose;

    private ProcessTracing(@Nullable Tracing tracing, Runnable onClose) {
        this.tracing = tracing;
        this.onClose = onClose;
    }

    static ProcessTracing start() {
        if (OpenTelemetryAgent.IS_PRESENT) {
            LOG.info("Spans go to the OpenTelemetry Java agent");
            return new ProcessTracing(OpenTelemetryTracing.global(), () -> {});
        }
        return isRequested(ProcessTracing::setting) ? Sdk.start() : OFF;
    }

    static boolean isRequested(UnaryOperator<String> settings) {
        String exporter = settings.apply("otel.traces.exporter");
        return !Boolean.parseBoolean(settings.apply("otel.sdk.disabled"))
                && !exporter.equals("none")
                && (exporter.equals("otlp")
                        || !settings.apply("otel.exporter.otlp.endpoint").isEmpty()
                        || !settings.apply("otel.exporter.otlp.traces.endpoint").isEmpty());
    }

    /** As in the SDK, a system property wins over its environment variable. */
    private static String setting(String name) {
        String variable = name.toUpperCase(Locale.ROOT).replace('.', '_');
        String property = System.getProperty(name, "");
        return (property.isBlank() ? System.getenv().getOrDefault(variable, "") : property).strip();
    }

    Handlers applyTo(Handlers handlers) {
        return tracing == null
                ? handlers
                : handlers.toBuilder().tracing(tracing).build();
    }

    /** Exports the remaining spans. */
    @Override
    public void close() {
        onClose.run();
    }

    /** A class of its own, so that nothing of the SDK is loaded while tracing is off. */
    static final class Sdk {
        private static final String PROTOCOL = "http/protobuf";

        /** A collector that is down must not use up the time that the process has to stop. */
        private static final int FLUSH_SECONDS = 3;

        /** The SDK does not become the global one, because a handler's jar may register its own. */
        static ProcessTracing start() {
            // The exporter initializes the JVM's HTTP client.
            WebhookHandler.prepareJvm();
            try {
                OpenTelemetrySdk sdk = build();
                LOG.info("Spans are exported with OTLP");
                return new ProcessTracing(
                        OpenTelemetryTracing.of(sdk), () -> sdk.shutdown().join(FLUSH_SECONDS, TimeUnit.SECONDS));
            } catch (RuntimeException | LinkageError | ServiceConfigurationError e) {
                // A platform may set these variables for every process, so they never prevent a start.
                // The message is cut before the value that it quotes, which may be a credential.
                LOG.warn(
                        "Tracing is off until the OTEL_* variables are corrected: {}",
                        String.valueOf(e.getMessage()).replaceFirst("(?s)(=|: \\S*[/@]).*", ""));
                return OFF;
            }
        }

        static OpenTelemetrySdk build() {
            return AutoConfiguredOpenTelemetrySdk.builder()
                    .addPropertiesCustomizer(Sdk::withoutEmpty)
                    .addPropertiesCustomizer(Sdk::overrides)
                    .addResourceCustomizer((resource, _) -> named(resource))
                    .disableShutdownHook()
                    .build()
                    .getOpenTelemetrySdk();
        }

        /** The specification takes an empty value for an unset one. The SDK does so only for null. */
        private static Map<String, @Nullable String> withoutEmpty(ConfigProperties given) {
            Map<String, @Nullable String> replaced = new HashMap<>();
            Stream.concat(System.getenv().keySet().stream(), System.getProperties().stringPropertyNames().stream())
                    .map(name -> name.toLowerCase(Locale.ROOT).replace('_', '.'))
                    .filter(name -> name.startsWith("otel.")
                            && given.getString(name, "").isBlank())
                    .forEach(name -> replaced.put(name, setting(name).isEmpty() ? null : setting(name)));
            return replaced;
        }

        private static Resource named(Resource resource) {
            AttributeKey<String> name = AttributeKey.stringKey("service.name");
            return Objects.equals(
                            resource.getAttribute(name), Resource.getDefault().getAttribute(name))
                    ? resource.toBuilder().put(name, "tailrace").build()
                    : resource;
        }

        private static Map<String, String> overrides(ConfigProperties given) {
            if (!PROTOCOL.equals(given.getString(
                    "otel.exporter.otlp.traces.protocol", given.getString("otel.exporter.otlp.protocol", PROTOCOL)))) {
                throw new ConfigurationException(
                        "set OTEL_EXPORTER_OTLP_PROTOCOL to http/protobuf, and the endpoint to the collector's HTTP port, usually 4318");
            }
            return Map.of(
                    "otel.exporter.otlp.protocol",
                    PROTOCOL,
                    "otel.propagators",
                    "tracecontext",
                    "otel.metrics.exporter",
                    "none",
                    "otel.logs.exporter",
                    "none");
        }
    }
}
