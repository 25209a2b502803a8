package io.tailrace.formats.json;

import io.tailrace.formats.schema.AssumedType;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.TypeChoice;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Recognises a contract that only defines types. It means none of them, so it checks no field and hides no secret. */
final class UnusedDefinitions {

    private static final List<String> HOLDERS = List.of("$defs", "definitions");
    private static final Set<String> NO_CHECKS =
            Set.of("$schema", "$id", "id", "$comment", "title", "description", "type", "$ref", "allOf");

    private UnusedDefinitions() {}

    /** Returns the schema, with a doubt if it, or the file that it refers to, uses none of its definitions. */
    static Compiled check(Subschema root, Compiled compiled) {
        List<String> unused = new ArrayList<>();
        Set<Subschema> seen = new HashSet<>(Set.of(root));
        Deque<Subschema> open = new ArrayDeque<>(seen);
        while (!open.isEmpty()) {
            Subschema schema = open.remove();
            if (checksFields(schema)) {
                return compiled;
            }
            List<Subschema> parts = partsOf(schema);
            parts.stream().filter(seen::add).forEach(open::add);
            if (parts.isEmpty()) {
                String file = schema.resource.document.file;
                String place = (file.equals(root.resource.document.file) ? "" : file) + "#" + schema.pointer;
                for (String holder : HOLDERS) {
                    schema.node
                            .path(holder)
                            .fieldNames()
                            .forEachRemaining(name -> unused.add(place + "/" + holder + Subschema.step(name)));
                }
            }
        }
        if (unused.isEmpty()) {
            return compiled;
        }
        String doubt = "the file checks no field, because it uses none of the definitions; write a \"$ref\" to one of "
                + TypeChoice.list(unused);
        return new AssumedType(compiled, compiled.secretPaths(), Optional.of(doubt), false);
    }

    private static boolean checksFields(Subschema schema) {
        return !schema.isOnlyReference()
                && schema.node.properties().stream()
                        .map(keyword -> keyword.getKey())
                        .anyMatch(
                                name -> Term.of(name) != null && !HOLDERS.contains(name) && !NO_CHECKS.contains(name));
    }

    /** Returns the schemas that apply to the same value. */
    private static List<Subschema> partsOf(Subschema schema) {
        List<Subschema> parts = new ArrayList<>(schema.targets.values());
        for (int i = 0;
                !schema.isOnlyReference() && i < schema.node.path("allOf").size();
                i++) {
            parts.add(schema.child("/allOf/" + i));
        }
        return parts;
    }
}
