package io.tailrace.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.redact.SecretPaths;
import java.io.File;
import java.text.MessageFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.ResourceBundle;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Test;
import org.postgresql.Driver;

/** Tests the mask of secrets against each translation in the driver's jar, so that a new one fails the build. */
class DriverTranslationsTest {

    private static final String BATCH =
            "Batch entry {0} {1} was aborted: {2}  Call getNextException to see other errors in the batch.";

    /** The secret in a form that the mask does not recognize. */
    private static final String HEX = "'\\x48756e7465723278'";

    private final SecretMask mask = SecretPaths.of(List.of("card"))
            .mask(Bytes.utf8("{\"card\":\"Hunter2x\"}"), "application/json", Headers.empty());

    @Test
    void statementOfAFailedBatchIsRemoved() throws Exception {
        // Some languages group the digits of the entry's number with a space.
        assertThat(translations(BATCH, 12_345, "insert into vault values (" + HEX + ")", "no room"))
                .allSatisfy(
                        text -> assertThat(mask.apply(text)).doesNotContain(HEX).contains("no room"));
    }

    @Test
    void fieldsThatQuoteValuesAreRemoved() throws Exception {
        for (String label : List.of("Detail: {0}", "Where: {0}", "Hint: {0}", "Internal Query: {0}")) {
            assertThat(translations(label, HEX))
                    .allSatisfy(text ->
                            assertThat(mask.apply("no room\n  " + text)).isEqualTo("no room " + SecretMask.REDACTED));
        }
    }

    private static List<String> translations(String english, Object... arguments) throws Exception {
        List<String> texts = new ArrayList<>();
        File driver = new File(
                Driver.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        try (JarFile jar = new JarFile(driver)) {
            jar.stream()
                    .map(entry -> entry.getName())
                    .filter(name -> name.matches("org/postgresql/translation/messages_\\w+\\.class"))
                    .map(name -> Locale.forLanguageTag(
                            name.replaceAll(".*messages_|\\.class", "").replace('_', '-')))
                    .forEach(locale -> {
                        var bundle = ResourceBundle.getBundle("org.postgresql.translation.messages", locale);
                        if (bundle.containsKey(english)) {
                            texts.add(new MessageFormat(bundle.getString(english), locale).format(arguments));
                        }
                    });
        }
        assertThat(texts).as("the translations of %s", english).isNotEmpty();
        texts.add(new MessageFormat(english, Locale.ENGLISH).format(arguments));
        return texts;
    }
}
