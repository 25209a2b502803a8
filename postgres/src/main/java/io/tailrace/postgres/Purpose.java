package io.tailrace.postgres;

/** What a session is opened for. Decides its name and its time limits. */
public enum Purpose {
    /** SQL and replication sessions of the engine. A stop of the engine must not wait long for them. */
    ENGINE("tailrace engine", 5, 5),
    /** The executor's pool. Handlers run on these sessions. */
    WORKER("tailrace-executor", 5, 0),
    /** Clean-up and the other periodic work. */
    UPKEEP("tailrace upkeep", 10, 45),
    /** The statements of an operator's verb. */
    OPERATOR("tailrace operator", 10, 40),
    /** Migration and check of the schema, which may take any time. */
    SCHEMA("tailrace", 10, 0);

    final String applicationName;
    final int loginTimeoutSeconds;
    final int socketTimeoutSeconds;

    Purpose(String applicationName, int loginTimeoutSeconds, int socketTimeoutSeconds) {
        this.applicationName = applicationName;
        this.loginTimeoutSeconds = loginTimeoutSeconds;
        this.socketTimeoutSeconds = socketTimeoutSeconds;
    }
}
