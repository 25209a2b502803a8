package io.tailrace.executor.reply;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.HeaderRules;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.queue.DueRecord;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ExecutorReplyTest {

    private static final UUID ID = UUID.fromString("01a229d0-b4b3-79a0-b24f-b5e05ae5a289");

    @Test
    void errorTrailRoundTripsThroughLastError() {
        ErrorDetails thrown = ErrorDetails.of(new IllegalStateException("one: two\nthree"));
        assertThat(roundTrip(thrown)).isEqualTo(thrown);
        ErrorDetails returned = ErrorDetails.of("Failure", "card declined");
        assertThat(roundTrip(returned)).isEqualTo(returned);
    }

    @Property
    void anyMessageRoundTrips(@ForAll String message) {
        ErrorDetails back = roundTrip(ErrorDetails.of("Failure", message));
        assertThat(back.message()).isEqualTo(ErrorDetails.of("Failure", message).message());
    }

    /** An operator's requeue carries no payload, but a second dead letter must be as complete as the first. */
    @Test
    void fillsOmittedPayloadAndHeadersFromRow() {
        Headers headers = dead(
                        requeued(null), row("{\"n\": 1}", "{\"channel\":\"web\",\"n\":1,\"ce_id\":\"x\",\"\":\"y\"}"))
                .headers();
        assertThat(headers.text(HeaderName.PAYLOAD)).contains("inline");
        assertThat(headers.text(HeaderName.CONTENT_TYPE)).contains("application/json");
        assertThat(headers.text(HeaderName.CE_TENANTID)).contains("acme");
        assertThat(headers.text("channel")).contains("web");
        assertThat(headers.text("n")).contains("1");
        assertThat(headers.text(HeaderName.CE_ID)).as("reserved").contains(ID.toString());
        assertThat(dead(requeued(null), row("{\"n\": 1}", null)).value()).isEqualTo(Bytes.utf8("{\"n\": 1}"));
    }

    @Test
    void fillsInTheHeadersThatTheEngineWouldHaveCaptured() {
        String large = "x".repeat(HeaderRules.MAX_BYTES);
        assertThat(headerA("{\"a\":\"first\",\"a\":\"last\"}")).contains("first");
        assertThat(headerA("{\"a\":\"first\",\"a\":1}")).contains("first");
        assertThat(headerA("{\"a\":\"first\",\"a\":\"" + large + "\"}")).contains("first");
        assertThat(headerA("{\"a\":\"" + large + "\",\"a\":\"last\"}")).isEmpty();
        assertThat(headerA("{\"a\":\"\\ud800\"}")).contains("\ufffd");
        assertThat(headerA("{\"a\":" + large.repeat(8).replace('x', ' ') + "\"padded\"}"))
                .isEmpty();
    }

    private static Optional<String> headerA(String column) {
        return dead(requeued(null), row(null, column)).headers().text("a");
    }

    @Test
    void marksNullPayloadInHeader() {
        ExecutorReply reply = dead(requeued(null), row(null, "{\"channel\":\"web\"}"));
        assertThat(reply.value()).isNull();
        assertThat(reply.headers().text(HeaderName.PAYLOAD)).contains("null");
        assertThat(reply.headers().text(HeaderName.CONTENT_TYPE)).isEmpty();
        assertThat(reply.headers().text("channel")).contains("web");
        assertThat(reply.headers().text(HeaderName.CE_TENANTID)).contains("acme");
        assertThat(dead(requeued(null), row(null, "no json")).headers().text(HeaderName.PAYLOAD))
                .contains("null");
    }

    @Test
    void keepsCompleteRecordUnchanged() {
        DueRecord complete = requeued("[2]");
        ExecutorReply reply = dead(complete, row("{\"n\": 1}", "{\"channel\":\"web\"}"));
        assertThat(reply.value()).isEqualTo(complete.value());
        assertThat(reply.headers().text("channel")).isEmpty();
        // The payload of a finished row is not read.
        assertThat(ExecutorReply.done(requeued(null), row(null, null)).headers().text(HeaderName.PAYLOAD))
                .contains("omitted");
    }

    /** The record may carry another row's headers, but redaction depends on the row's own name. */
    @Test
    void replacesHeadersCopiedFromAnotherRow() {
        DueRecord query = due(
                null,
                Headers.builder()
                        .put(HeaderName.CE_ID, ID.toString())
                        .put(HeaderName.CE_TYPE, "send-mail")
                        .put(HeaderName.CE_TENANTID, "other")
                        .put(HeaderName.CE_USERID, "somebody")
                        .put(HeaderName.CONTENT_TYPE, "text/plain")
                        .put(HeaderName.PAYLOAD, "omitted")
                        .add("channel", Bytes.utf8("mail"))
                        .add("to", Bytes.utf8("x@example.org"))
                        .build(),
                0);
        ClaimedRow row = row("{\"n\": 1}", "{\"channel\":\"web\"}");
        Claim stamped = new Claim(query.row(), Claim.Verdict.REPEAT, row, 0, null, "", 7);
        for (ExecutorReply reply : List.of(ExecutorReply.fromStoredState(query, stamped), dead(query, row))) {
            Headers headers = reply.headers();
            assertThat(headers.text(HeaderName.CE_TYPE)).contains("ship");
            assertThat(headers.text(HeaderName.CE_TENANTID)).contains("acme");
            assertThat(headers.text(HeaderName.CE_USERID)).isEmpty();
            assertThat(headers.text(HeaderName.CONTENT_TYPE)).contains("application/json");
            assertThat(headers.entries().stream().filter(entry -> !HeaderName.isReserved(entry.key())))
                    .containsExactly(new Headers.Entry("channel", Bytes.utf8("web")));
            assertThat(reply.value()).isEqualTo(row.payload());
        }
        assertThat(ExecutorReply.done(query, row).headers().text(HeaderName.CE_TYPE))
                .contains("ship");
    }

    @Test
    void routerQueryAtRevisionZeroIsNotTreatedAsReschedule() {
        Headers none = Headers.builder().build();
        assertThat(ExecutorReply.wasRescheduled(due(null, none, 0, new Place(0, 0)), row(null, null)))
                .isFalse();
        assertThat(ExecutorReply.wasRescheduled(due(null, none, 1, new Place(1, 4)), row(null, null)))
                .isTrue();
    }

    @Test
    void dueTimeOfAPausedRowLastsUntilItHasRun() {
        Stamp stamp = new Stamp(ID, 3, 0, new Place(1, 5), 60_000, null, null, null);
        Headers paused = ExecutorReply.waiting(requeued(null), null, stamp, null)
                .withDueSince(1_000)
                .headers();
        Headers checked = ExecutorReply.early(due(null, paused, 3), row(null, null), 60_000)
                .headers();
        DueRecord resumed = due(null, checked, 4);
        assertThat(resumed.dueSince(9_000, 5)).isEqualTo(1_000);

        Headers snoozed = ExecutorReply.waiting(resumed, null, stamp, null).headers();
        assertThat(due(null, snoozed, 5).dueSince(9_000, 5)).isEqualTo(8_995);
    }

    @Test
    void aReplayedRowThatDiesAgainIsNotMarkedAsAnnounced() {
        Headers letter = dead(requeued(null), row(null, null)).asAnnounced().headers();

        assertThat(dead(due(null, letter, 4), row(null, null)).headers().text(HeaderName.ANNOUNCED))
                .isEmpty();
    }

    private static ExecutorReply dead(DueRecord due, ClaimedRow row) {
        Stamp stamp = new Stamp(ID, 3, 1, new Place(1, 5), 0, null, 1L, 2L);
        return ExecutorReply.dead(due, row, stamp, Reason.REJECTED, ErrorDetails.of("Failure", "no"));
    }

    private static DueRecord requeued(@Nullable String payload) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_ID, ID.toString())
                .put(HeaderName.CE_TYPE, "ship")
                .put(HeaderName.PAYLOAD, payload == null ? "omitted" : "inline")
                .build();
        return due(payload, headers, 2);
    }

    private static DueRecord due(@Nullable String payload, Headers headers, int revision) {
        return due(payload, headers, revision, new Place(1, 5));
    }

    private static DueRecord due(@Nullable String payload, Headers headers, int revision, Place place) {
        return new DueRecord(
                new TopicPartition("ns.commands.redelivery", 0),
                0,
                Bytes.utf8("o-1"),
                payload == null ? null : Bytes.utf8(payload),
                headers,
                true,
                new ClaimRequest(ID, "ns/shop", "o-1", place, revision, OptionalLong.empty(), false, null));
    }

    private static ClaimedRow row(@Nullable String payload, @Nullable String headers) {
        return new ClaimedRow(
                "ship",
                "o-1",
                payload == null ? null : Bytes.utf8(payload),
                "application/json",
                headers,
                new Origin("acme", null, null, null, null, null),
                new ClaimedRow.Progress(
                        "PENDING", 2, 0, OptionalInt.empty(), new Place(1, 5), null, null, null, null, null),
                0);
    }

    private static ErrorDetails roundTrip(ErrorDetails errorDetails) {
        return ExecutorReply.parseLastError(row(RowDecision.formatLastError(errorDetails)));
    }

    private static ClaimedRow row(@Nullable String error) {
        return new ClaimedRow(
                "ship",
                null,
                null,
                "application/json",
                null,
                Origin.NONE,
                new ClaimedRow.Progress("DEAD", 1, 1, OptionalInt.empty(), null, null, null, null, "rejected", error),
                0);
    }
}
