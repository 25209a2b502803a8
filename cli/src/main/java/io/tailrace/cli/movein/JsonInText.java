package io.tailrace.cli.movein;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.tailrace.contract.StartRefused;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the JSON objects in a JSON file, or in a script or page that sends them to Kafka Connect. */
final class JsonInText {

    private static final ObjectMapper JSON = JsonMapper.builder()
            .enable(
                    JsonReadFeature.ALLOW_JAVA_COMMENTS,
                    JsonReadFeature.ALLOW_YAML_COMMENTS,
                    JsonReadFeature.ALLOW_TRAILING_COMMA)
            .build();

    private static final Pattern CLASS_KEY = Pattern.compile("\"connector\\.class\\\\?\"\\s*:");
    private static final Pattern OBJECT_START = Pattern.compile("\\{\\s*[\"/#]");
    private static final Pattern EXPANDED_HERE_DOCUMENT = Pattern.compile("(?s)<<-? *(\\w+).*?\\n\\s*\\1\\b");

    private JsonInText() {}

    static boolean hasConnector(String text) {
        return CLASS_KEY.matcher(text).find();
    }

    /**
     * Returns each outermost object as a map.
     *
     * @throws StartRefused if a connector's object is not valid, even if another one is, which may be an outdated copy
     */
    static List<Object> read(String file, String script) {
        String text = withoutShellQuoting(script);
        List<Object> objects = new ArrayList<>();
        Matcher start = OBJECT_START.matcher(text);
        int readUpTo = 0;
        int errorLine = 0;
        for (int from = 0; start.find(from); ) {
            try (JsonParser parser = JSON.createParser(text.substring(start.start()))) {
                Object object = JSON.readValue(parser, Object.class);
                requireNoConnector(file, text, readUpTo, start.start(), errorLine);
                objects.add(object);
                from = start.start() + (int) parser.currentLocation().getCharOffset();
                readUpTo = from;
                errorLine = 0;
            } catch (JacksonException e) {
                // The parser's message could quote a password.
                int line = e.getLocation() == null ? 1 : e.getLocation().getLineNr();
                errorLine = lineOf(text, start.start()) + line - 1;
                from = start.start() + 1;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        requireNoConnector(file, text, readUpTo, text.length(), errorLine);
        if (objects.isEmpty()) {
            throw invalid(file, Math.max(1, errorLine));
        }
        return objects;
    }

    private static void requireNoConnector(String file, String text, int from, int to, int errorLine) {
        Matcher skipped = CLASS_KEY.matcher(text).region(from, to);
        if (skipped.find()) {
            throw invalid(file, errorLine == 0 ? lineOf(text, skipped.start()) : errorLine);
        }
    }

    private static StartRefused invalid(String file, int line) {
        return new StartRefused(
                "%s is not valid JSON: correct line %d, or save the answer of Connect's GET /connectors/<name>"
                        .formatted(file, line));
    }

    private static int lineOf(String text, int index) {
        return (int) (text.substring(0, index) + "?").lines().count();
    }

    /** Removes the escapes that a shell would, and turns variables into placeholders within strings. Keeps the lines. */
    private static String withoutShellQuoting(String script) {
        String text = script.contains("\\\"connector.class\\\"")
                ? script.replaceAll("\\\\([\"$`\\\\\\n])", "$1")
                : EXPANDED_HERE_DOCUMENT
                        .matcher(script)
                        .replaceAll(
                                match -> Matcher.quoteReplacement(match.group().replaceAll("\\\\([$`\\\\])", "$1")));
        return text.replaceAll("'\"(\\$\\{[^}]*}|\\$\\w+)\"'", "$1")
                .replace("'\\''", "'")
                .replaceAll("(\"\\s*:\\s*)'?(\\$\\{[^}\"]*}|\\$\\w+|\\{\\{[^}\"]*}})'?(?=\\s*[,}])", "$1\"$2\"");
    }
}
