package io.tailrace.executor.webhook;

import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.util.Optional;

/** The response to a webhook's request. Whoever gets it must await or discard the body. */
record Answer(int statusCode, HttpHeaders headers, AnswerBody body, HttpRequest request, RequestTime time) {

    Optional<String> header(String name) {
        return headers.firstValue(name).map(String::strip);
    }

    boolean isAccepted() {
        return statusCode / 100 == 2;
    }
}
