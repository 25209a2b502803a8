package io.tailrace.console.pages;

import static j2html.TagCreator.h2;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.web.BadRequestException;
import io.tailrace.console.web.Request;
import io.tailrace.contract.config.SourceConfig;
import j2html.tags.DomContent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The source database that the user has selected for a console page or action. A single source is never named. */
record SourceChoice(SourceConfig config, boolean isOneOfSeveral) {

    static List<SourceChoice> all(Backend backend) {
        List<SourceConfig> sources = backend.config().sources();
        return sources.stream()
                .map(source -> new SourceChoice(source, sources.size() > 1))
                .toList();
    }

    static SourceChoice of(Backend backend, Request request) {
        List<String> names =
                backend.config().sources().stream().map(SourceConfig::name).toList();
        int index = request.parameter("source").map(names::indexOf).orElse(names.size() == 1 ? 0 : -1);
        if (index < 0) {
            throw new BadRequestException("The field 'source' must be one of " + names + ".");
        }
        return all(backend).get(index);
    }

    /** Adds the source to the parameters of an address or a form. */
    Map<String, String> with(Map<String, String> parameters) {
        Map<String, String> all = new HashMap<>(parameters);
        if (isOneOfSeveral) {
            all.put("source", config.name());
        }
        return all;
    }

    /** Adds the source to a command line. */
    List<String> command(String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        if (isOneOfSeveral) {
            all.addAll(List.of("--source", config.name()));
        }
        return all;
    }

    String suffix() {
        return isOneOfSeveral ? " in " + config.name() : "";
    }

    DomContent heading() {
        return isOneOfSeveral ? h2("Source " + config.name()) : text("");
    }
}
