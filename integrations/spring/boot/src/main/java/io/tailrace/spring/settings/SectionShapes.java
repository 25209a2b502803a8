package io.tailrace.spring.settings;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Lets an IDE complete the keys inside maps and lists. {@code MetadataTest} writes this file. */
public final class SectionShapes {
    private SectionShapes() {}

    public record Sources(
            String name,
            String host,
            Integer port,
            String database,
            String user,
            String password,
            String sslmode,
            String sslrootcert,
            String sslcert,
            String sslkey,
            String sslpassword,
            Map<String, String> properties,
            Tables tables) {}

    public record Tables(String schema, String outbox, String internalCommand) {}

    public record Rules(
            String pattern,
            String topic,
            String legacyTopic,
            String partitionKey,
            Retry retry,
            String onDeadLetter,
            Boolean audit) {}

    public record Retry(Duration base, Duration cap, Integer maxAttempts) {}

    public record RetryByName(Duration base, Duration cap, Integer maxAttempts, String onDeadLetter) {}

    public record Webhooks(
            String url,
            Duration timeout,
            Duration connectTimeout,
            Duration retryAfter,
            Boolean allowPrivate,
            Map<String, String> headers,
            String secret,
            Boolean sendOrigin,
            String serverErrors) {}

    public record Subscriptions(
            List<String> events,
            String from,
            Integer workers,
            Retry retry,
            String onDeadLetter,
            String onMissingHandler,
            Duration missingHandlerTimeout,
            Map<String, String> switchedOff,
            Webhook webhook) {}

    public record Webhook(
            String url,
            Duration timeout,
            Duration connectTimeout,
            Duration retryAfter,
            Boolean allowPrivate,
            Map<String, String> headers,
            String secret,
            Boolean sendOrigin,
            String serverErrors) {}

    public record Inbound(
            String topics,
            String eventName,
            String eventId,
            String key,
            Boolean trustRoles,
            String encoding,
            String source) {}

    public record Schedules(
            String command,
            String cron,
            Duration every,
            String zone,
            String key,
            String payload,
            String tenantId,
            String missed,
            String overlap,
            String source) {}

    public record Limits(
            List<String> commands,
            String subscription,
            List<String> events,
            Integer maxRunning,
            String rate,
            String per) {}
}
