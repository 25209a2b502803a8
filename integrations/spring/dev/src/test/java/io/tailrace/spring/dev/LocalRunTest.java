package io.tailrace.spring.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.StartRefused;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.ConsoleBrowser;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("servers")
@Tag("long")
class LocalRunTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    @TempDir
    Path data;

    @Test
    void serversOutliveRestartsFollowSettingsAndEndWithAKilledApplication() throws IOException, InterruptedException {
        try (ChildJvm shop = ChildJvm.of(Shop.class)
                .property("tailrace.dev.data", data.toString())
                .start()) {
            shop.send("--first");
            shop.awaitLine("invoiced 1", TIMEOUT);
            String console = shop.awaitLine("Console     http://127.0.0.1:", TIMEOUT);
            assertThat(ConsoleBrowser.open(console).get("/").statusCode()).isEqualTo(200);

            shop.send("--second");
            shop.awaitLine("invoiced 2", TIMEOUT);
            assertThat(lines(shop, "Starting PostgreSQL")).hasSize(1);

            shop.send("--tailrace.router.routes.audit=false");
            shop.awaitLine("invoiced 3", TIMEOUT);
            assertThat(lines(shop, "Starting PostgreSQL")).hasSize(2);
            assertThat(lines(shop, "PostgreSQL  jdbc:").stream().distinct()).hasSize(1);

            String token = console.substring(console.indexOf("token="));
            assertThat(lines(shop, "Console     "))
                    .hasSize(3)
                    .isEqualTo(lines(shop, token))
                    .allMatch(line -> line.startsWith("  Console"));

            assertThat(data.resolve("dev/postgres/postmaster.pid")).exists();
            ProcessHandle.of(shop.pid()).orElseThrow().destroyForcibly();
            try (FileChannel lock = FileChannel.open(data.resolve("dev/lock"), StandardOpenOption.WRITE)) {
                await().atMost(TIMEOUT).until(() -> lock.tryLock() != null);
            }
            assertThat(data.resolve("dev/postgres/postmaster.pid")).doesNotExist();
        }
    }

    @Test
    void showsWhyTheChildRefuses() throws IOException {
        Path own = Files.writeString(data.resolve("tailrace.yml"), "namespace: mine");

        assertThatThrownBy(() -> ServersProcess.start(data, "{}"))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("was not written by a local run: set tailrace.dev.data");
        assertThat(own).hasContent("namespace: mine");
    }

    private static List<String> lines(ChildJvm process, String text) {
        return process.output().stream().filter(line -> line.contains(text)).toList();
    }
}
