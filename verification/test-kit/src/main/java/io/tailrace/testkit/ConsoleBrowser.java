package io.tailrace.testkit;

import java.io.IOException;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

/** Reads a console's pages as a browser does that has opened the printed address, and keeps its cookies. Thread-safe. */
public final class ConsoleBrowser {

    private final HttpClient client = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .cookieHandler(new CookieManager())
            .build();
    private final URI address;

    private ConsoleBrowser(URI address) {
        this.address = address;
    }

    /** Opens the address at the end of a printed line, and does not follow its redirect. */
    public static ConsoleBrowser open(String line) throws IOException, InterruptedException {
        ConsoleBrowser browser = new ConsoleBrowser(URI.create(line.substring(line.indexOf("http://"))));
        browser.get(browser.address.toString());
        return browser;
    }

    /** @param link a whole address, or a path such as {@code /letters} */
    public HttpResponse<String> get(String link) throws IOException, InterruptedException {
        return client.send(HttpRequest.newBuilder(address.resolve(link)).build(), HttpResponse.BodyHandlers.ofString());
    }
}
