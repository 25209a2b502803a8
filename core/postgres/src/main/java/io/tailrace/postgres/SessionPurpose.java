package io.tailrace.postgres;

/** The use of a database session, which determines its application name, timeouts and settings. */
public enum SessionPurpose {
    /** SQL and replication sessions of the engine. A stop of the engine must not wait long for them. */
    ENGINE("tailrace engine", 5, 5),
    /** The executor's pool. Handlers run on these sessions. */
    WORKER("tailrace-executor", 5, 0),
    /** Purging and other periodic work. */
    UPKEEP("tailrace upkeep", 10, 45),
    /** Statements of an operator's command. */
    OPERATOR("tailrace operator", 30, 40),
    /** Reads of the web console, which must not load the database. */
    CONSOLE("tailrace console", 5, 10),
    /** Schema migrations and checks, which have no time limit. */
    SCHEMA("tailrace", 30, 0);

    final String applicationName;
    final int loginTimeoutSeconds;
    final int socketTimeoutSeconds;

    SessionPurpose(String applicationName, int loginTimeoutSeconds, int socketTimeoutSeconds) {
        this.applicationName = applicationName;
        this.loginTimeoutSeconds = loginTimeoutSeconds;
        this.socketTimeoutSeconds = socketTimeoutSeconds;
    }
}
