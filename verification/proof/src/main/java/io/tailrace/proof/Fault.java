package io.tailrace.proof;

/** The failures that the engine's crash test can inject. */
public enum Fault {
    /** The engine is killed with SIGKILL, and a new one is started. */
    ENGINE,
    /** PostgreSQL is stopped in immediate mode and restarted. The slot's position may move backward. */
    POSTGRES,
    /** The broker is killed with SIGKILL, and started again on its data. */
    BROKER,
    /** The engine is paused with SIGSTOP and resumed after a standby has taken over. */
    ZOMBIE
}
