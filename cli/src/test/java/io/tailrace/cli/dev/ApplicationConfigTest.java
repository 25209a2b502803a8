package io.tailrace.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.format.Contract;
import io.tailrace.runtime.config.ConfigFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ApplicationConfigTest {

    @Test
    void theLocalRouterHasTheContractsOfTheApplicationsLastStart(@TempDir Path data) throws IOException {
        for (String file : List.of("sales.paid.v1.schema.json", "sales.placed.v1.schema.json")) {
            Path config = ApplicationConfig.write(
                    data, """
                    {"namespace": "shop", "source": {"database": "app", "user": "app"},
                     "contracts": {"directory": "classpath:contracts"},
                     "x-contract-files": {"%s": "%s", "types/any.json": "%s"}}
                    """.formatted(file, base64("{\"$ref\": \"types/any.json\"}"), base64("{}")));

            assertThat(ConfigFile.read(config).contracts().contracts().all())
                    .map(Contract::file)
                    .containsExactly(file);
        }
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}
