package io.tailrace.contract.config;

import io.tailrace.contract.format.ContractFiles;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.format.InvalidContractException;
import java.io.IOException;
import java.util.Optional;

/** Provides the environment variables and files that a configuration refers to. */
public interface Surroundings {

    /** Returns the value for {@code ${NAME}}, or empty if the variable is not set. */
    Optional<String> variable(String name);

    /**
     * Returns the content for {@code ${file:/path}}.
     *
     * @throws IOException if the file cannot be read
     */
    String file(String path) throws IOException;

    /** Returns the contracts for {@code contracts.directory}. */
    default Contracts contracts(String location) throws InvalidContractException {
        return ContractFiles.load(location);
    }
}
