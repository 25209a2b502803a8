package io.tailrace.contract.format;

import java.util.List;

/** Contract files cannot be used. Each problem names its file, the cause and the fix. */
public final class InvalidContractException extends Exception {
    private static final long serialVersionUID = 1L;

    public InvalidContractException(String problem) {
        super(problem);
    }

    public InvalidContractException(List<String> problems) {
        super(String.join("\n", problems));
    }

    public List<String> problems() {
        return String.valueOf(getMessage()).lines().toList();
    }
}
