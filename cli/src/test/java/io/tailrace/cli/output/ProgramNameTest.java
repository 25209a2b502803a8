package io.tailrace.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProgramNameTest {

    @Test
    void replacesTheCommandInAMessageButNoRoleOrSchema() {
        System.setProperty("tailrace.called", "./tailrace");
        try {
            assertThat(ProgramName.inMessage("user tailrace may not read tailrace.outbox. See: tailrace engine check"))
                    .isEqualTo("user tailrace may not read tailrace.outbox. See: ./tailrace engine check");
        } finally {
            System.clearProperty("tailrace.called");
        }
    }
}
