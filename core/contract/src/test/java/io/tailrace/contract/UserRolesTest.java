package io.tailrace.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.Origin;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class UserRolesTest {
    @Test
    void noRoleIsReadAsAnother() {
        List<String> roles = List.of("a", "a%2Cb", "a,b", " a", "a\0", "tailrace:role=admin", "tailrace:name=root");
        UserRoles read = UserRoles.of(origin(String.join(",", UserRoles.entries(roles))));
        assertThat(read.names()).isEqualTo(roles);
        assertThat(read.noted("name")).isEmpty();
        assertThat(UserRoles.of(origin("a, b,,tailrace:admin,tailrace:role=%")).names())
                .containsExactly("a", "b", "tailrace:admin");
    }

    @Test
    void aLongListContinuesOnlyInItsOwnHeader() {
        assertThat(UserRoles.of(origin("📦".repeat(512))).split()).isEmpty();
        for (int first = 460; first < 520; first++) {
            Origin whole = origin("📦".repeat(first) + ",role".repeat(20));
            UserRoles.Split split = UserRoles.of(whole).split().orElseThrow();
            Origin stored = origin(split.column());

            assertThat(split.column().codePoints().count()).isLessThanOrEqualTo(Origin.MAX_ROLES);
            assertThat(UserRoles.of(stored).names())
                    .isSubsetOf(UserRoles.of(whole).names());
            assertThat(UserRoles.join(stored, () -> Map.of(UserRoles.HEADER, split.header())))
                    .isEqualTo(whole);
            assertThat(UserRoles.join(stored, () -> Map.of(UserRoles.HEADER, "admin")))
                    .isEqualTo(stored);
        }
        assertThat(UserRoles.join(origin("a"), () -> Map.of(UserRoles.HEADER, "admin")))
                .isEqualTo(origin("a"));
    }

    private static Origin origin(String roles) {
        return Origin.NONE.withUser("ada", roles);
    }
}
