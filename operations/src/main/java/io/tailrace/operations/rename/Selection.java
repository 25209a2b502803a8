package io.tailrace.operations.rename;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.route.RoutePattern;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * The events of one pattern, apart from those that other patterns take.
 *
 * @param except the patterns that stay open
 */
record Selection(String pattern, List<String> except) {

    static Selection all(String pattern) {
        return new Selection(pattern, List.of());
    }

    boolean takes(Headers event) {
        return takes(event.text(HeaderName.CE_TYPE).orElse(""), event.intValue(HeaderName.CE_EVENTVERSION));
    }

    /** @param version the one that the event states beside its name */
    boolean takes(String name, OptionalInt version) {
        List<String> matching = RowName.event(name)
                .name()
                .map(valid ->
                        RoutePattern.matching(valid, valid.version(version).orElse(1)))
                .orElse(List.of());
        return matching.contains(pattern) && Collections.disjoint(matching, except);
    }

    /** Whether only the event itself tells. An inbox row has the name, but not a version that stands beside it. */
    boolean dependsOnVersion(String name) {
        return Stream.concat(Stream.of(pattern), except.stream())
                .flatMap(each -> new RoutePattern(each).exactName().stream())
                .anyMatch(each ->
                        each.suffixVersion().isPresent() && each.unversioned().equals(name));
    }

    /** Whether some version of the name may be selected. */
    boolean mayTake(String name) {
        return dependsOnVersion(name) || takes(name, OptionalInt.empty());
    }
}
