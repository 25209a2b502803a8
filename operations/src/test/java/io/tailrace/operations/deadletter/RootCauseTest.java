package io.tailrace.operations.deadletter;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.retry.ErrorDetails;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RootCauseTest {

    @Test
    void oneTimeoutIsOneGroupWhateverWrapsIt() {
        Random random = new Random(1);
        DeadLetterCatalog catalog = catalog(IntStream.range(0, 1_000).mapToObj(n -> {
            Exception timeout = new SocketTimeoutException("no answer for ch_" + letters(random, 8) + ".");
            return n % 2 == 0 ? timeout : new IllegalStateException("charge failed", new RuntimeException(timeout));
        }));

        assertThat(catalog.groups(DeadLetterFilter.ALL))
                .singleElement()
                .satisfies(group ->
                        assertThat(group.latest().rootCause().text()).startsWith("SocketTimeoutException: no answer"));
    }

    @Test
    void oneWrapperSplitsByCauseAndKeepsItsReleasedId() {
        DeadLetterCatalog catalog = catalog(Stream.of("disk full", "access denied")
                .map(cause ->
                        new IllegalStateException("order 7 failed", new IOException(cause + "\nDetail: hidden"))));

        assertThat(catalog.groups(DeadLetterFilter.ALL)).hasSize(2);
        assertThat(catalog.list(DeadLetterFilter.ALL.withError(
                        Optional.of(catalog.get(0).errorId()))))
                .hasSize(1);
        assertThat(catalog.list(DeadLetterFilter.ALL.withError(Optional.of("597d1f32cf27"))))
                .hasSize(2);
        assertThat(catalog.list(DeadLetterFilter.ALL.withText(Optional.of("disk"))))
                .isEmpty();
        assertThat(catalog.get(0).rootCause().text()).isEqualTo("IOException: disk full");
    }

    @Test
    void httpStatusesAndAnswersFormGroupsThatTheirReleasedIdsStillSelect() {
        DeadLetterCatalog catalog = catalogOf(Stream.of(
                        "400",
                        "410",
                        "413",
                        "413",
                        "422: order 7 is closed",
                        "422: order 8 is closed",
                        "422: no address")
                .map(answer -> ErrorDetails.of("Failure", "hooks.example returned HTTP " + answer)));

        assertThat(catalog.groups(DeadLetterFilter.ALL))
                .map(DeadLetterGroups.Group::count)
                .containsExactly(2, 2, 1, 1, 1);
        assertThat(catalog.list(DeadLetterFilter.ALL.withError(
                        Optional.of(catalog.get(0).errorId()))))
                .hasSize(1);
        for (String released : List.of("5c8cdde622f5", "da79fd51805b")) {
            assertThat(catalog.list(DeadLetterFilter.ALL.withError(Optional.of(released))))
                    .hasSize(7);
        }
    }

    @Test
    void aHandlersHttpStatusKeepsItsReleasedIdToo() {
        DeadLetterCatalog catalog = catalog(Stream.of("402: declined", "404: declined")
                .map(answer -> new IllegalStateException(new IOException("bank returned HTTP " + answer))));

        assertThat(catalog.groups(DeadLetterFilter.ALL)).hasSize(2);
        assertThat(catalog.list(DeadLetterFilter.ALL.withError(Optional.of("5c6beffa99e0"))))
                .hasSize(2);
    }

    @Test
    void readsLastErrorOfATable() {
        String stack = ErrorDetails.of(new IllegalStateException("calling the bank", new IOException()))
                .stack();

        assertThat(RootCause.parse(stack).text()).isEqualTo("IOException: calling the bank");
        assertThat(RootCause.parse("Timeout: too slow\n" + stack).text()).isEqualTo("too slow");
        assertThat(RootCause.parse("set by hand").text()).isEqualTo("set by hand");
    }

    @Test
    void tellsMostRandomLettersFromWords() {
        Random random = new Random(1);
        assertThat(Stream.generate(() -> letters(random, 12))
                        .limit(1_000)
                        .filter(GeneratedIds::isId)
                        .count())
                .isGreaterThan(900);
        assertThat(
                        ("card_declined insufficient_funds fk_orders order_items not_allowed unauthorized forbidden constraint"
                                        + " deadlock handshake NullPointerException billing.charge-card subscription password withdrawal")
                                .split(" "))
                .noneMatch(GeneratedIds::isId);
    }

    private static String letters(Random random, int count) {
        return new String(random.ints(count, 'a', 'z' + 1).toArray(), 0, count);
    }

    private static DeadLetterCatalog catalog(Stream<Exception> errors) {
        return catalogOf(errors.map(ErrorDetails::of));
    }

    private static DeadLetterCatalog catalogOf(Stream<ErrorDetails> errors) {
        DeadLetterSummarizer summarizer = new DeadLetterSummarizer();
        return DeadLetterCatalog.EMPTY.updatedTo(errors.map(error -> Headers.builder()
                        .put(HeaderName.ERROR_CLASS, error.errorClass())
                        .put(HeaderName.ERROR_MESSAGE, error.message())
                        .put(HeaderName.ERROR_STACK, error.stack())
                        .build())
                .map(headers -> new DeadLetter("commands", "row", headers, Bytes.utf8(""), 0, 0, 0, "row", 0))
                .map(summarizer::summarize)
                .toList());
    }
}
