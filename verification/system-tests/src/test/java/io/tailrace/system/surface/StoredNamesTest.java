package io.tailrace.system.surface;

import io.tailrace.contract.UserRoles;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.operations.RowState;
import io.tailrace.operations.inbound.InboundTopic;
import io.tailrace.testkit.ReleasedNames;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Checks that the released names of headers, dead-letter reasons, states, topics, groups and slots still exist. Stored
 * records, scripts and ACLs depend on them.
 */
class StoredNamesTest {

    @Test
    void keepsEveryReleasedName() throws Exception {
        new ReleasedNames("verification/system-tests/src/test/resources/stored-names.txt").assertKept(lines());
    }

    static Set<String> lines() throws ReflectiveOperationException {
        Set<String> lines = new TreeSet<>();
        for (HeaderName header : HeaderName.values()) {
            lines.add("header: " + header.key());
            if (header.keptAtDestination()) {
                lines.add("header of delivered events: " + header.key());
            }
        }
        for (Reason reason : Reason.values()) {
            lines.add("reason of a dead letter: " + reason.text());
        }
        lines.add("entry of the headers column: " + Received.HEADER);
        lines.add("entry of the headers column: " + SecretPaths.SCRUBBED_HEADER);
        lines.add("entry of the headers column: " + UserRoles.HEADER);
        lines.add("event name: " + Received.UNREADABLE_NAME);
        for (RowState state : RowState.values()) {
            lines.add("state of a row: " + state.text());
        }
        for (InboundTopic.Condition condition : InboundTopic.Condition.values()) {
            lines.add("state of a received topic: " + condition.state());
        }
        Namespace app = new Namespace("app");
        // Each value serves as both channel name and source name.
        for (String argument : List.of(Topics.EVENTS, Topics.COMMANDS, "billing")) {
            add(lines, "topic", new Topics(app), argument);
            add(lines, "slot, publication, group or transactional id", app, argument);
        }
        return lines;
    }

    /** Adds the result of each public String method of the object, passing the same value for all parameters. */
    private static void add(Set<String> lines, String kind, Object names, String argument)
            throws ReflectiveOperationException {
        for (Method method : names.getClass().getDeclaredMethods()) {
            boolean isName = method.getReturnType() == String.class
                    && Modifier.isPublic(method.getModifiers())
                    && !Modifier.isStatic(method.getModifiers())
                    && !method.getName().equals("toString")
                    && Arrays.stream(method.getParameterTypes()).allMatch(type -> type == String.class);
            if (isName) {
                try {
                    Object[] arguments = Collections.nCopies(method.getParameterCount(), argument)
                            .toArray();
                    lines.add(kind + ": " + method.invoke(names, arguments));
                } catch (InvocationTargetException e) {
                    // Events have no redelivery topic.
                    if (!(e.getCause() instanceof IllegalArgumentException)) {
                        throw e;
                    }
                }
            }
        }
    }
}
