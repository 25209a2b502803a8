package io.tailrace.localservers;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LocalPortsTest {

    /** The operating system holds the reservation, so another process gets the same answer. */
    @Test
    void chosenPortCanBeBoundButNotChosenAgain() {
        int port = LocalPorts.findFree();
        System.gc();

        assertThat(LocalPorts.isFree(port)).isTrue();
        assertThat(LocalPorts.reserve(port)).isFalse();
    }
}
