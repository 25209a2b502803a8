package io.tailrace.router.topology;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Objects;

/** Checks that a router can keep its stores on this machine. */
public final class StateDirectory {

    private StateDirectory() {}

    /**
     * Writes and deletes a file in the directory of the stores, or in its nearest parent that exists.
     *
     * @throws StartRefused if that fails
     */
    public static void check(TailraceConfig config) {
        Path all = config.router().stateDirectory().toAbsolutePath();
        Path nearest = all.resolve(config.namespace().routerApplicationId());
        while (!Files.exists(nearest, LinkOption.NOFOLLOW_LINKS)) {
            nearest = Objects.requireNonNull(nearest.getParent());
        }
        try {
            Files.delete(Files.createTempFile(nearest, "tailrace", ".probe"));
        } catch (IOException failed) {
            throw LocalState.unwritable(all, failed);
        }
        LocalState.loadLibrary();
    }
}
