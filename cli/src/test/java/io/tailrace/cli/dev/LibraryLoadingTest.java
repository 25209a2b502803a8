package io.tailrace.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LibraryLoadingTest {

    /** A class that a library has renamed would otherwise only slow the start. */
    @Test
    void findsEveryLibrary() {
        assertThat(LibraryLoading.tryAll()).isTrue();
    }
}
