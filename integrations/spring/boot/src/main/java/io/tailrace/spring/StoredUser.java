package io.tailrace.spring;

import io.tailrace.contract.UserRoles;
import io.tailrace.contract.record.Origin;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.RememberMeAuthenticationToken;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.AuthenticatedPrincipal;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextHolder;

/** Converts between Spring Security's user and the two columns of a row that store it. Stateless. */
final class StoredUser {
    private static final String LOGIN = "login";
    private static final String REMEMBERED = "remember-me";
    private static final String NAME = "name";

    private StoredUser() {}

    static @Nullable Authentication current() {
        return SecurityContextHolder.getContext().getAuthentication();
    }

    /** Returns the origin with this user in place of its own. An anonymous user is stored as none. */
    static Origin write(@Nullable Authentication user, Origin origin) {
        if (user == null || !user.isAuthenticated() || user instanceof AnonymousAuthenticationToken) {
            return origin.withUser(null, null);
        }
        List<String> entries = new ArrayList<>();
        if (user instanceof RememberMeAuthenticationToken) {
            // It comes first, because a list that lost it would grant more.
            entries.add(UserRoles.note(LOGIN, REMEMBERED));
        }
        entries.addAll(UserRoles.entries(user.getAuthorities().stream()
                .map(authority -> Objects.toString(authority.getAuthority(), ""))
                .filter(role -> !role.isEmpty() && isWellFormed(role))
                .toList()));
        // A name must not fail the transaction, and an altered one could be another user's.
        String name = user.getName();
        if (name == null || !isWellFormed(name)) {
            name = null;
        } else if (name.length() > Origin.MAX_ID || name.contains("\0")) {
            entries.add(UserRoles.note(NAME, name));
            name = null;
        }
        return origin.withUser(name, entries.isEmpty() ? null : String.join(",", entries));
    }

    static @Nullable Authentication read(Origin origin) {
        if (origin.userId() == null && origin.userRoles() == null) {
            return null;
        }
        UserRoles roles = UserRoles.of(origin);
        String name =
                Optional.ofNullable(origin.userId()).or(() -> roles.noted(NAME)).orElse("");
        var authorities = AuthorityUtils.createAuthorityList(roles.names());
        if (roles.noted(LOGIN).isEmpty()) {
            return UsernamePasswordAuthenticationToken.authenticated(name, null, authorities);
        }
        // This token refuses an empty text as its principal.
        AuthenticatedPrincipal nameless = () -> "";
        return new RememberMeAuthenticationToken("tailrace", name.isEmpty() ? nameless : name, authorities);
    }

    private static boolean isWellFormed(String text) {
        return StandardCharsets.UTF_8.newEncoder().canEncode(text);
    }
}
