package io.tailrace.executor.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.tailrace.executor.claim.RowDecision;
import org.junit.jupiter.api.Test;

class ClaimStateTest {

    @Test
    void refusesTransitionFromAnotherPhase() {
        ClaimState state = new ClaimState();
        assertThatIllegalStateException()
                .isThrownBy(() -> state.recordCall(new RowDecision.Complete()))
                .withMessageContaining("Due, not Leased");
        assertThatIllegalStateException().isThrownBy(state::dropLease);

        RowDecision decision = FailurePolicy.CRASHED_IN_LAST_ATTEMPT;
        state.postponeStamp(decision);
        assertThat(state.phase()).isEqualTo(new ClaimState.Unstamped(decision));
        assertThatIllegalStateException().isThrownBy(() -> state.postponeStamp(decision));
    }
}
