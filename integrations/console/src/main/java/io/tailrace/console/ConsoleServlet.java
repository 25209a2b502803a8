package io.tailrace.console;

import io.tailrace.console.web.Request;
import io.tailrace.console.web.Response;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.MappingMatch;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.Collections;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;

/**
 * Serves a console under the login of a servlet container. Map it to a path such as {@code /tailrace/*}, and require a
 * login for that path. The caller closes the console.
 */
public final class ConsoleServlet extends HttpServlet {
    private static final long serialVersionUID = 1L;

    private final transient Console console;
    private final String role;
    private final transient Function<HttpServletRequest, Map<String, String>> formFields;

    /** @param role the role that each user needs, because an application's customers are logged in too */
    public ConsoleServlet(Console console, String role) {
        this(console, role, _ -> Map.of());
    }

    /** @param formFields returns hidden fields for each form, such as the application's own CSRF token */
    public ConsoleServlet(Console console, String role, Function<HttpServletRequest, Map<String, String>> formFields) {
        if (role.isBlank() || role.contains("*")) {
            throw new IllegalArgumentException(
                    "the console's role is empty or a wildcard; name the role of your operators");
        }
        this.console = console;
        this.role = role;
        this.formFields = formFields;
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse out) throws IOException {
        Response response = respond(request);
        byte[] body = response.body().getBytes(StandardCharsets.UTF_8);
        out.setStatus(response.status());
        response.headers().forEach((name, value) -> {
            // The application may have set its session cookie.
            if (name.equals("Set-Cookie")) {
                out.addHeader(name, request.isSecure() ? value + "; Secure" : value);
            } else {
                out.setHeader(name, value);
            }
        });
        out.getOutputStream().write(body);
    }

    private Response respond(HttpServletRequest request) throws IOException {
        Principal user = request.getUserPrincipal();
        if (user == null) {
            return Response.text(403, "Log in first. The application must require a login for this path.");
        }
        if (!request.isUserInRole(role)) {
            return Response.text(403, "The console requires the role " + role + ".");
        }
        if (request.getHttpServletMapping().getMappingMatch() != MappingMatch.PATH) {
            return Response.text(500, "Map the console's servlet to a path that ends in /*.");
        }
        String path = request.getPathInfo();
        if (path == null) {
            // Relative links need the trailing slash.
            String uri = request.getRequestURI();
            return Response.redirect("." + uri.substring(uri.lastIndexOf('/')) + "/");
        }
        Map<String, String> headers = new HashMap<>();
        for (String name : Collections.list(request.getHeaderNames())) {
            headers.put(name.toLowerCase(Locale.ROOT), String.join("; ", Collections.list(request.getHeaders(name))));
        }
        // A filter may have consumed the body, so the container decodes the form.
        request.setCharacterEncoding("UTF-8");
        Map<String, String> parameters = new HashMap<>();
        request.getParameterMap().forEach((name, values) -> parameters.put(name, values[values.length - 1]));
        return console.handle(new Request(
                request.getMethod(),
                path.substring(1),
                parameters,
                headers,
                user.getName(),
                formFields.apply(request)));
    }
}
