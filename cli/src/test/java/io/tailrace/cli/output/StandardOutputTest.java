package io.tailrace.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class StandardOutputTest {

    @Test
    void writesNonAsciiText() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        StandardOutput out = new StandardOutput(bytes, StandardCharsets.UTF_8);

        out.writer().print("Müller");

        assertThat(out.tryFlush()).isTrue();
        assertThat(bytes.toString(StandardCharsets.UTF_8)).isEqualTo("Müller");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void detectsFullDisk() throws IOException {
        try (FileOutputStream full = new FileOutputStream("/dev/full")) {
            StandardOutput out = new StandardOutput(full, StandardCharsets.UTF_8);

            out.writer().println("[]");

            assertThat(out.tryFlush()).isFalse();
        }
    }
}
