package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** A Spring Boot failure analyzer that prints why Tailrace refused to start, without a stack trace. */
final class StartRefusedAnalyzer extends AbstractFailureAnalyzer<StartRefused> {
    @Override
    protected FailureAnalysis analyze(Throwable failure, StartRefused cause) {
        return new FailureAnalysis(
                "Tailrace refused to start: " + cause.getMessage(), "Fix the problems above and restart.", cause);
    }
}
