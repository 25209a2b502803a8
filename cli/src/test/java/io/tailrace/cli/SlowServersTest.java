package io.tailrace.cli;

import static io.tailrace.cli.CliRunner.tailrace;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A server that answers late makes a verb slow. It must not make it fail, or give a wrong answer. */
@RealParts
class SlowServersTest {

    @TempDir
    Path directory;

    @Test
    void verbWaitsForKafkaThatAcceptsConnections(Stack stack) throws Exception {
        stack.createTopic("events.dlq", 1);
        Logger log = (Logger) LoggerFactory.getLogger(ServerProbe.class);
        try (TcpProxy proxy = proxyToKafka(stack)) {
            String config = config(stack, proxy.port(), "");
            proxy.silence();
            AppenderBase<ILoggingEvent> resumeOnNotice = new AppenderBase<>() {
                @Override
                protected void append(ILoggingEvent notice) {
                    proxy.resume();
                }
            };
            resumeOnNotice.start();
            log.addAppender(resumeOnNotice);

            var verb = tailrace("dlq", "list", "--channel=events", config);

            assertThat(verb.exitCode()).as(verb.err()).isZero();
        } finally {
            log.detachAndStopAllAppenders();
        }
    }

    @Test
    void silentKafkaIsNotCalledStopped(Stack stack) throws Exception {
        try (TcpProxy proxy = proxyToKafka(stack)) {
            proxy.silence();

            var verb = tailrace("dlq", "list", config(stack, proxy.port(), "default.api.timeout.ms: 1000"));

            assertThat(verb.exitCode()).isEqualTo(ExitCodes.FAILED);
            assertThat(verb.err()).contains("did not answer within 1 s", "accepts connections, but is silent");
        }
    }

    @Test
    void traceDoesNotDenyRowThatItCouldNotLookFor(Stack stack) throws Exception {
        try (TcpProxy proxy = proxyToKafka(stack)) {
            // The database has no tables yet, and Kafka no topics.
            var verb = tailrace("trace", UUID.randomUUID().toString(), config(stack, proxy.port(), ""));

            assertThat(verb.err()).contains("Cannot read", "may exist").doesNotContain("check the id");
        }
    }

    private static TcpProxy proxyToKafka(Stack stack) {
        String[] address = stack.bootstrapServers().split(":", 2);
        return TcpProxy.to(address[0], Integer.parseInt(address[1]));
    }

    private String config(Stack stack, int kafkaPort, String kafkaProperties) throws IOException {
        String text =
                """
                namespace: %s
                source: {host: 127.0.0.1, port: %s, database: %s, user: postgres}
                kafka: {bootstrap-servers: '127.0.0.1:%s', properties: {%s}}
                """.formatted(stack.namespace(), stack.postgres().port(), stack.database(), kafkaPort, kafkaProperties);
        return "--config=" + Files.writeString(directory.resolve("tailrace.yml"), text);
    }
}
