package io.tailrace.formats.schema;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * Turns the secret markers of a schema into paths of {@code redact.events}. Where no path can name a secret, an
 * enclosing value is hidden: where a type recurs, above a name that contains a quotation mark, and at the depth where
 * the paths would become too many.
 */
public final class SecretFinder {

    /** Each path costs time in each redaction, and types that share types can have exponentially many. */
    private static final int MAX_PATHS = 1_000;

    private static final int MAX_STEPS = 200;

    private final Set<String> paths = new TreeSet<>();
    private final int maxSteps;
    private int found;

    private SecretFinder(int maxSteps) {
        this.maxSteps = maxSteps;
    }

    /** What a format says about one node of its schema, such as a type or a field. */
    public static final class Node<T> {
        private final List<Edge<T>> edges = new ArrayList<>();
        private final List<Node<T>> parents = new ArrayList<>();
        private final Map<T, Node<T>> all;
        private final Deque<T> undescribed;
        private boolean isSecret;
        private boolean reachesSecret;
        private boolean isEntered;

        private Node(Map<T, Node<T>> all, Deque<T> undescribed) {
            this.all = all;
            this.undescribed = undescribed;
        }

        /** The whole value is secret. */
        public void secret() {
            isSecret = true;
        }

        /** The value is an object, and the child describes one field. */
        public void field(String name, T child) {
            if (name.contains("\"")) {
                somewhere(child);
            } else {
                add(".\"" + name + "\"", false, child);
            }
        }

        /** The value is an object, and the child describes all its fields. */
        public void values(T child) {
            add(".*", false, child);
        }

        /** The value is an array, and the child describes all its elements. */
        public void elements(T child) {
            add("[*]", false, child);
        }

        /** The value is an array, and the child describes one element. */
        public void element(int index, T child) {
            add("[" + index + "]", false, child);
        }

        /** The child describes the same value, as a union's branch or a field's type does. */
        public void same(T child) {
            add("", false, child);
        }

        /** The child describes an unknown part of the value, which is therefore secret if the child has a secret. */
        public void somewhere(T child) {
            add("", true, child);
        }

        private void add(String step, boolean isUncertain, T child) {
            Node<T> node = all.get(child);
            if (node == null) {
                node = new Node<>(all, undescribed);
                all.put(child, node);
                undescribed.add(child);
            }
            node.parents.add(this);
            edges.add(new Edge<>(step, isUncertain, node));
        }
    }

    private record Edge<T>(String step, boolean isUncertain, Node<T> child) {}

    /**
     * Returns the sorted paths of a schema's secrets.
     *
     * @param describe is called once for each node that the root leads to; nodes are compared by identity
     */
    public static <T> List<String> find(T root, BiConsumer<T, Node<T>> describe) {
        Node<T> start = new Node<>(new IdentityHashMap<>(), new ArrayDeque<>());
        start.same(root);
        Deque<Node<T>> reaching = new ArrayDeque<>();
        while (!start.undescribed.isEmpty()) {
            T next = start.undescribed.remove();
            Node<T> node = start.all.getOrDefault(next, start);
            describe.accept(next, node);
            if (node.isSecret) {
                reaching.add(node);
            }
        }
        while (!reaching.isEmpty()) {
            Node<T> node = reaching.remove();
            if (!node.reachesSecret) {
                node.reachesSecret = true;
                reaching.addAll(node.parents);
            }
        }
        for (int steps = MAX_STEPS; ; steps = steps * 3 / 4) {
            SecretFinder finder = new SecretFinder(steps);
            finder.collect(start, "$", 0);
            if (finder.found <= MAX_PATHS) {
                return finder.outermost();
            }
        }
    }

    private <T> void collect(Node<T> node, String path, int steps) {
        if (!node.reachesSecret || found > MAX_PATHS) {
            return;
        }
        if (node.isSecret || node.isEntered || steps == maxSteps) {
            hide(path);
            return;
        }
        node.isEntered = true;
        for (Edge<T> edge : node.edges) {
            if (!edge.isUncertain) {
                collect(edge.child, path + edge.step, steps + 1);
            } else if (edge.child.reachesSecret) {
                hide(path);
            }
        }
        node.isEntered = false;
    }

    private void hide(String path) {
        found++;
        paths.add(path);
    }

    /** No step is the beginning of another, so a path within a secret is sorted directly after it. */
    private List<String> outermost() {
        List<String> outermost = new ArrayList<>();
        for (String path : paths) {
            if (outermost.isEmpty() || !path.startsWith(outermost.getLast())) {
                outermost.add(path);
            }
        }
        return List.copyOf(outermost);
    }
}
