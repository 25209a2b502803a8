package io.tailrace.console;

import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.pages.CommandPages;
import io.tailrace.console.pages.DeadLetterPages;
import io.tailrace.console.pages.HistoryPage;
import io.tailrace.console.pages.LogPage;
import io.tailrace.console.pages.NamesPage;
import io.tailrace.console.pages.OverviewPage;
import io.tailrace.console.pages.ReplayPages;
import io.tailrace.console.pages.RowPages;
import io.tailrace.console.pages.SchedulePages;
import io.tailrace.console.pages.TabCounts;
import io.tailrace.console.web.Layout;
import io.tailrace.console.web.Menu;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Response;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.work.RowActions.ActionResult;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The web console's entry point, which answers HTTP requests. The caller authenticates the user. Thread-safe. */
public final class Console implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Console.class);

    private static final int MAX_NOTICES = 1_000;

    private static final Map<String, Response> FILES = Map.of(
            "console.css",
                    files(
                            "text/css",
                            "console.css",
                            "frame.css",
                            "home.css",
                            "letters.css",
                            "history.css",
                            "story.css"),
            "console.js", files("text/javascript", "console.js"),
            "icon.svg", files("image/svg+xml", "icon.svg"));

    private final Map<String, Function<Visit, Page>> pages = new HashMap<>();
    private final Map<String, Function<Request, Routes.ActionResult>> actions = new HashMap<>();

    /** The result of each browser's last action, by token, until it is shown. */
    private final Map<String, Routes.ActionResult> notices = new ConcurrentHashMap<>();

    private final ConsoleOptions options;
    private final Backend backend;
    private final Layout layout;
    private final SentForms sentForms;
    private final RowPages rows;

    public Console(TailraceConfig config, ConsoleOptions options, Clock clock) {
        this.options = options;
        this.backend = new Backend(config, options.showPayloads(), clock);
        this.layout = new Layout(config.namespace().toString());
        this.sentForms = new SentForms(clock);
        Routes routes = new Routes() {
            @Override
            public void page(String path, Function<Visit, Page> page) {
                pages.put(path, page);
            }

            @Override
            public void action(String path, Function<Request, ActionResult> action) {
                actions.put(path, action);
            }
        };
        this.rows = RowPages.register(routes, backend);
        register(routes);
    }

    private void register(Routes routes) {
        new CommandPages(backend).register(routes);
        new SchedulePages(backend).register(routes);
        new NamesPage(backend).register(routes);
        ReplayPages.register(routes, backend, options.readOnly());
        LogPage.register(routes, backend);
        DeadLetterPages.register(routes, backend, rows);
        HistoryPage.register(routes, backend);
        new OverviewPage(backend, rows).register(routes);
    }

    public Response handle(Request request) {
        Response file = FILES.get(request.path());
        if (file != null) {
            return file;
        }
        backend.refreshConfig(request.trimmed("channel"));
        CsrfToken token = CsrfToken.of(request);
        Response response;
        try {
            response = switch (request.method()) {
                case "GET", "HEAD" -> show(request, token);
                case "POST" -> act(request, token);
                default -> Response.text(405, "Use GET or POST.").with("Allow", "GET, HEAD, POST");
            };
        } catch (IllegalArgumentException e) {
            response = error(request, 400, "Invalid request", String.valueOf(e.getMessage()));
        } catch (OperationFailedException | KafkaException e) {
            response = error(request, 503, "The operation failed", String.valueOf(e.getMessage()));
        } catch (RuntimeException bug) {
            LOG.error("The console failed to answer {}", request, bug);
            response = error(
                    request, 500, "Internal error", "This is a bug in Tailrace. The console's log has the details.");
        }
        return token.isNew() ? response.with("Set-Cookie", token.cookie()) : response;
    }

    @Override
    public void close() {
        backend.close();
    }

    private Response show(Request request, CsrfToken token) {
        Function<Visit, Page> page = pages.get(request.path());
        if (page == null) {
            return error(request, 404, "Not found", "There is no such page. Choose one from the menu.");
        }
        Map<String, String> tokens = new HashMap<>(request.formFields());
        tokens.put(CsrfToken.NAME, token.value());
        tokens.put(SentForms.PAGE_ID, UUID.randomUUID().toString());
        Visit visit = new Visit(request, options.readOnly(), tokens);
        // Another tab's refresh must not take the notice.
        Optional<Routes.ActionResult> notice =
                request.isRefresh() ? Optional.empty() : Optional.ofNullable(notices.remove(token.value()));
        // The menu reads after the page, whose own reads are thus first in line.
        Menu menu = new Menu(new TabCounts(backend, rows, visit)::of);
        Page content = page.apply(visit);
        backend.failedDiscovery().ifPresent(visit::read);
        return Response.of(200, "text/html", layout.render(visit, content, menu, notice));
    }

    private Response act(Request request, CsrfToken token) {
        if (options.readOnly()) {
            return error(
                    request,
                    403,
                    "Nothing was changed",
                    "This console is read-only. Set console.read-only to false to allow actions.");
        }
        if (!token.permits(request)) {
            return error(
                    request,
                    403,
                    "Nothing was changed",
                    "The form has expired or came from another site. Allow cookies, reload the page and try again."
                            + " If every action fails behind a proxy, let the proxy pass on the browser's Host header"
                            + " with its port. In nginx, add: proxy_set_header Host $http_host;");
        }
        Function<Request, Routes.ActionResult> action = actions.get(request.path());
        if (action == null) {
            return error(request, 404, "Not found", "There is no such action.");
        }
        try {
            Routes.ActionResult result = sentForms.once(request, () -> action.apply(request));
            if (notices.size() >= MAX_NOTICES) {
                notices.clear();
            }
            if (!result.notice().isEmpty()) {
                notices.put(token.value(), result);
            }
            return Response.redirect(result.address());
        } finally {
            backend.invalidate();
        }
    }

    private Response error(Request request, int status, String title, String message) {
        Page page = Page.still(title, List.of(), Ui.notice(Ui.Tone.BAD, text(message)));
        return Response.of(
                status,
                "text/html",
                layout.render(
                        new Visit(request, options.readOnly(), Map.of()), page, Menu.WITHOUT_COUNTS, Optional.empty()));
    }

    /** Serves several resources as one file. */
    private static Response files(String contentType, String... names) {
        String content = Stream.of(names).map(Console::resource).collect(Collectors.joining("\n"));
        return Response.of(200, contentType, content).with("Cache-Control", "private, max-age=300");
    }

    private static String resource(String name) {
        try (InputStream in = Objects.requireNonNull(Console.class.getResourceAsStream(name), name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
