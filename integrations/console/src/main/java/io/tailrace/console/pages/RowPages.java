package io.tailrace.console.pages;

import static j2html.TagCreator.code;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.search.RowSearch;
import io.tailrace.operations.trace.RowTracer;
import io.tailrace.operations.trace.WaitingKey;
import j2html.tags.DomContent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The console page for the ordering keys with waiting rows. It shares its tracer with the pages that search rows. */
public final class RowPages {

    private static final Duration SEARCH_TIME = Duration.ofSeconds(15);

    private final Backend backend;
    private RowTracer tracer;
    private TailraceConfig traced;

    private RowPages(Backend backend) {
        this.backend = backend;
        this.traced = backend.config();
        this.tracer = new RowTracer(traced, backend.deadLetters(), backend::database);
    }

    /** A tracer follows the router's changelog, so it is replaced only when the configuration has changed. */
    private synchronized RowTracer tracer() {
        if (!traced.equals(backend.config())) {
            traced = backend.config();
            tracer = new RowTracer(traced, backend.deadLetters(), backend::database);
        }
        return tracer;
    }

    public static RowPages register(Routes routes, Backend backend) {
        RowPages pages = new RowPages(backend);
        Supplier<RowSearch> search = () -> new RowSearch(pages.tracer(), backend.clock(), SEARCH_TIME);
        StoryPage stories = new StoryPage(backend, search);
        routes.page(
                "find",
                visit -> stories.show(visit, visit.request().parameter("q").orElse("")));
        routes.page("row", visit -> stories.show(visit, visit.request().required("id")));
        routes.page("rows", new RowListPage(backend, search)::show);
        routes.page("keys", pages::keys);
        return pages;
    }

    Snapshot<WaitingKey.Listing> tableKeys(SourceConfig source) {
        return backend.fromDatabase(source, List.of("keys"), () -> tracer().tableKeys(source, Optional.empty()));
    }

    Snapshot<WaitingKey.Listing> eventKeys() {
        return backend.fromTopic(
                tracer().eventKeysTopic(), List.of("keys"), () -> tracer().eventKeys(Optional.empty()));
    }

    /** All waiting keys, without the further reads that find their tenants. */
    List<Snapshot<WaitingKey.Listing>> allKeys() {
        return Stream.concat(backend.config().sources().stream().map(this::tableKeys), Stream.of(eventKeys()))
                .toList();
    }

    private Page keys(Visit visit) {
        Request request = visit.request();
        Optional<String> key = request.parameter("key");
        Optional<String> tenant = request.parameter("tenant");
        List<WaitingKey.Listing> parts = new ArrayList<>();
        // These reads also wait for Kafka, so they must not occupy the thread of their database. Until they end, the
        // whole list is shown with the tenants that the tables have.
        for (SourceConfig source : backend.config().sources()) {
            visit.read(backend.fromKafka(
                            List.of("table keys", source.name(), key, tenant),
                            Snapshot.Pace.DATABASE,
                            () -> tracer().tableKeys(source, key, tenant)))
                    .or(() -> key.isEmpty() && tenant.isEmpty() ? visit.tryRead(tableKeys(source)) : Optional.empty())
                    .ifPresent(parts::add);
        }
        visit.read(backend.fromKafka(List.of("event keys", key, tenant), () -> tracer().eventKeys(key, tenant)))
                .ifPresent(parts::add);
        WaitingKey.Listing all = WaitingKey.Listing.merge(parts);
        String none = parts.size() <= backend.config().sources().size()
                ? "No waiting key is known yet."
                : key.isPresent() || tenant.isPresent()
                        ? "No waiting key matches."
                        : "No key waits. A key appears here while its first row is dead, is paused or waits for a retry.";
        List<String> command = new ArrayList<>(List.of("keys"));
        key.ifPresent(value -> command.add("--key=" + value));
        tenant.ifPresent(value -> command.add("--tenant=" + value));
        List<String> columns = List.of("Key", "Tenant", "Head", "Reason", "Since", "Rows behind");
        return Page.live(
                "Keys",
                command,
                Ui.filters("keys", Ui.field(request, "Key", "key"), Ui.field(request, "Tenant", "tenant")),
                RowDetails.gaps(all.gaps()),
                Paging.show(
                        request,
                        all.keys(),
                        page -> Ui.table(columns, page, RowPages::identity, waiting -> cells(request, waiting), none)));
    }

    private static Object identity(WaitingKey key) {
        return List.of(key.channel(), key.source(), key.key().orElse(key.head().id()));
    }

    private static List<DomContent> cells(Request request, WaitingKey key) {
        WaitingKey.Head head = key.head();
        return List.of(
                each(
                        RowDetails.keyLink(key.key()),
                        div(key.channel() + " · " + key.source()).withClass("sub")),
                Ui.tenant(request, head.tenant()),
                each(div(Ui.name(head.name())).withClass("name"), Ui.rowLink(head.id())),
                each(RowDetails.state(head.progress()), code(head.progress().error())),
                Ui.time(head.since()),
                RowDetails.behind(key));
    }
}
