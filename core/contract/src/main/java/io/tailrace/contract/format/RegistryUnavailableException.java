package io.tailrace.contract.format;

/** The registry gave no definite answer. The message names the cause, and contains no credentials. */
public final class RegistryUnavailableException extends Exception {
    private static final long serialVersionUID = 1L;

    public RegistryUnavailableException(String problem) {
        super(problem);
    }
}
