package io.tailrace.cli.runtime;

import java.io.File;

/** The list of loaded classes that the JVM writes for the launcher's class data archive; see {@code launch.sh}. */
public final class ClassList {

    private ClassList() {}

    /**
     * Renames {@code <verb>.<pid>} to {@code <verb>.new}, or deletes it: a failed run loads too few classes. Only the
     * first call counts, so that a verb that keeps running can hand over its list when it is ready.
     */
    public static void finish(boolean succeeded) {
        String path = System.clearProperty("tailrace.class-list");
        if (path == null) {
            return;
        }
        File list = new File(path);
        if (!succeeded || !list.renameTo(new File(path.replaceFirst("\\d+$", "new")))) {
            list.deleteOnExit();
        }
    }
}
