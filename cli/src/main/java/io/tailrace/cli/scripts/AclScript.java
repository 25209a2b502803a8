package io.tailrace.cli.scripts;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.tailrace.contract.config.TailraceConfig;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Writes the {@link PartAcls} as commands. Resources with equal rights share a command, because each starts a JVM. */
public final class AclScript {

    private AclScript() {}

    /**
     * @param subscriptions all names, also of those that only an application declares
     * @param principals gives a name without {@code User:}
     */
    public static String of(TailraceConfig config, List<String> subscriptions, Function<User, String> principals) {
        return of(config, new PartAcls(config, subscriptions, principals).list());
    }

    /** Writes the further rights that the owner needs for the verbs {@code topics}. */
    public static String forTopicsVerbs(TailraceConfig config, Function<User, String> principals) {
        return of(config, new PartAcls(config, List.of(), principals).listForTopicsVerbs());
    }

    private static String of(TailraceConfig config, List<Acl> all) {
        StringBuilder script = new StringBuilder(
                "# The ACLs of namespace %s.\n%s".formatted(config.namespace(), Shell.preamble(config)));
        for (List<Acl> ofPrincipal : groups(all, Acl::principal)) {
            script.append('\n');
            Collection<List<Acl>> byResource = groups(ofPrincipal, acl -> List.of(acl.type(), acl.resource()));
            groups(byResource, AclScript::commandWithoutNames).forEach(alike -> script.append(command(alike)));
        }
        return script.toString();
    }

    /** Says what the script lacks, if anything. */
    public static Optional<String> gap(TailraceConfig config) {
        return Destinations.of(config).contains(Destinations.ANY)
                ? Optional.of("a route's topic begins with a placeholder that depends on the event, so no prefix covers"
                        + " its destinations and the script omits them. Begin that topic with a fixed text, or grant"
                        + " each destination by hand; see docs/run/rights.md")
                : Optional.empty();
    }

    /** @param resources the ACLs of each resource */
    private static String command(List<List<Acl>> resources) {
        return resources.stream()
                .map(acls -> " --%s %s"
                        .formatted(
                                acls.getFirst().type(),
                                Shell.quoted(acls.getFirst().name())))
                .collect(joining("", options(resources.getFirst()), "\n"));
    }

    private static Object commandWithoutNames(List<Acl> ofResource) {
        return List.of(options(ofResource), ofResource.getFirst().type());
    }

    private static String options(List<Acl> ofResource) {
        Acl first = ofResource.getFirst();
        return "kafka-acls.sh --bootstrap-server %s --add --allow-principal %s%s%s"
                .formatted(
                        Shell.CONNECTION,
                        Shell.quoted("User:" + first.principal()),
                        ofResource.stream()
                                .map(acl -> " --operation " + acl.operation())
                                .sorted()
                                .collect(joining()),
                        first.isPrefixed() ? " --resource-pattern-type prefixed" : "");
    }

    private static <T> Collection<List<T>> groups(Collection<T> items, Function<T, Object> key) {
        return items.stream()
                .collect(groupingBy(key, LinkedHashMap::new, toList()))
                .values();
    }
}
