package io.tailrace.proof.deployments;

import java.util.List;

/** What a release changes, and so what its operator intends. */
sealed interface Change {

    /** Adds a handler, to an existing subscription or to a new one. */
    record Add(Handler handler, String subscription) implements Change {}

    record Remove(Handler handler, String subscription) implements Change {}

    record Move(Handler handler, String from, String to) implements Change {}

    /** @param gained the handlers that the same release adds to the subscription */
    record Rename(String from, String to, List<Handler> gained) implements Change {}

    record Route(int topic) implements Change {}

    default Release applyTo(Release release) {
        return switch (this) {
            case Add add -> release.edited(all -> all.put(add.handler(), add.subscription()));
            case Remove remove -> release.edited(all -> all.remove(remove.handler()));
            case Move move -> release.edited(all -> all.put(move.handler(), move.to()));
            case Rename rename ->
                release.edited(all -> {
                    all.replaceAll((_, name) -> name.equals(rename.from()) ? rename.to() : name);
                    rename.gained().forEach(handler -> all.put(handler, rename.to()));
                });
            case Route route -> new Release(release.handlers(), route.topic());
        };
    }

    default String text() {
        return switch (this) {
            case Add add ->
                "add %s to %s%s"
                        .formatted(
                                add.handler(),
                                add.handler().beginning() == Handler.Beginning.RETAINED ? "the new " : "",
                                add.subscription());
            case Remove remove -> "remove %s from %s".formatted(remove.handler(), remove.subscription());
            case Move move -> "move %s from %s to %s".formatted(move.handler(), move.from(), move.to());
            case Rename rename ->
                "rename %s to %s%s"
                        .formatted(
                                rename.from(),
                                rename.to(),
                                rename.gained().isEmpty() ? "" : " and add " + rename.gained());
            case Route route -> "route the events to topic " + route.topic();
        };
    }
}
