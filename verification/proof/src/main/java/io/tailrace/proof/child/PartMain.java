package io.tailrace.proof.child;

import java.io.IOException;
import java.lang.reflect.Method;
import java.util.Arrays;

/** Runs the command line in a child JVM, and halts when the parent's exit closes standard input. */
public final class PartMain {

    private PartMain() {}

    /** Arguments: the command line's main class, which depends on this module, and then its own arguments. */
    public static void main(String[] arguments) throws ReflectiveOperationException {
        Thread watcher = new Thread(PartMain::haltWithParent, "parent");
        watcher.setDaemon(true);
        watcher.start();
        Object rest = Arrays.copyOfRange(arguments, 1, arguments.length);
        Method main = Class.forName(arguments[0]).getDeclaredMethod("main", String[].class);
        main.setAccessible(true);
        main.invoke(null, rest);
    }

    private static void haltWithParent() {
        try {
            System.in.readAllBytes();
        } catch (IOException _) {
            // A broken pipe also means that the parent has ended.
        }
        Runtime.getRuntime().halt(1);
    }
}
