package io.tailrace.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.ContractsConfig;
import io.tailrace.contract.format.Contract;
import io.tailrace.runtime.config.ConfigFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ApplicationConfigTest {

    @Test
    void theLocalRouterHasTheContractsOfTheApplicationsLastStart(@TempDir Path data) throws IOException {
        for (String file : List.of("sales.paid.v1.schema.json", "sales.placed.v1.schema.json")) {
            Path config = ApplicationConfig.write(data, """
                    {"namespace": "shop", "source": {"database": "app", "user": "app"},
                     "contracts": {"directory": "classpath:contracts"},
                     "x-contract-files": {"%s": "{\\"$ref\\": \\"types/any.json\\"}", "types/any.json": "{}"}}
                    """.formatted(file));

            assertThat(ContractsConfig.of(ConfigFile.read(config)).contracts().all())
                    .map(Contract::file)
                    .containsExactly(file);
        }
    }
}
