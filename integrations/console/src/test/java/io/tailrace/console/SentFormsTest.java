package io.tailrace.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes.ActionResult;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SentFormsTest {

    private final AtomicInteger runs = new AtomicInteger();
    private volatile Instant now = Instant.EPOCH;
    private final SentForms forms = new SentForms(() -> now);

    @Test
    void secondRequestWaitsForTheFirst() throws Exception {
        FutureTask<ActionResult> second = new FutureTask<>(() -> send("tailrace_page=a&id=1&why=typed on"));
        Thread thread = new Thread(second);

        ActionResult first = forms.once(request("tailrace_page=a&id=1&why=typed"), () -> {
            thread.start();
            await().until(() -> thread.getState() == Thread.State.BLOCKED || second.isDone());
            return run();
        });

        assertThat(second.get()).isEqualTo(first);
        assertThat(runs).hasValue(1);
    }

    @Test
    void anotherPageOrRowIsAnotherAction() {
        send("tailrace_page=a&id=1");
        send("tailrace_page=b&id=1");
        send("tailrace_page=a&id=2");

        assertThat(runs).hasValue(3);
    }

    @Test
    void oldPageIsToldThatItsFormWasSentEarlier() {
        send("tailrace_page=a");
        now = now.plusSeconds(300);

        assertThat(send("tailrace_page=a").notice())
                .isEqualTo(
                        "This form was already sent 5 min ago, so it was not applied again. The answer then was: Run 1.");
    }

    @Test
    void failedActionCanBeTriedAgain() {
        assertThatThrownBy(() -> forms.once(request("tailrace_page=a"), () -> {
                    throw new IllegalStateException("down");
                }))
                .hasMessage("down");

        assertThat(send("tailrace_page=a").notice()).isEqualTo("Run 1.");
    }

    private ActionResult send(String fields) {
        return forms.once(request(fields), this::run);
    }

    private ActionResult run() {
        return new ActionResult("./", "Run " + runs.incrementAndGet() + ".", true);
    }

    private static Request request(String fields) {
        return new Request("POST", "act", Request.decode(fields), Map.of(), "ops", Map.of());
    }
}
