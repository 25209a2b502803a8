package io.tailrace.operations.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.RoutesConfig.Default;
import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.contract.route.OnDeadLetter;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnusedRoutesTest {

    @Test
    void namesOnlyWhatIsStatedAndNotRecorded() {
        Rule sales = new Rule("sales.*", "orders");
        RoutesConfig few = new RoutesConfig(Default.CONTEXT, List.of(sales));
        RoutesConfig many = new RoutesConfig(
                Default.NONE, false, OnDeadLetter.CONTINUE, List.of(sales, new Rule("mail.*", "mail")));

        assertThat(UnusedRoutes.unused(few, many)).isEmpty();
        assertThat(UnusedRoutes.unused(many, few)).containsExactly("default", "audit", "on-dead-letter", "rule mail.*");
    }
}
