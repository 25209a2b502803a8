package io.tailrace.engine.mapping;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.FailureStage;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorDetails;

/** Keeps the first validation error of one row and writes it as headers that make the record a dead letter. */
final class RowValidation {

    private String firstError = "";

    void addError(String error) {
        if (firstError.isEmpty()) {
            firstError = error;
        }
    }

    void writeHeaders(Headers.Builder headers) {
        if (!firstError.isEmpty()) {
            headers.add(HeaderName.REASON.key(), Bytes.utf8(Reason.MALFORMED.text()));
            headers.add(
                    HeaderName.ERROR_MESSAGE.key(),
                    Bytes.utf8(ErrorDetails.truncate(firstError, ErrorDetails.MAX_MESSAGE_BYTES)));
            headers.add(HeaderName.STAGE.key(), Bytes.utf8(FailureStage.CAPTURE.text()));
        }
    }
}
