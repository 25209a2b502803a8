package io.tailrace.executor.webhook;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.contract.redact.SecretMask;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns the body of a failed answer into one short line for the row's error. Secrets are masked before anything is
 * rewritten or cut, because a changed or partial secret would not be recognized. All methods are pure.
 */
final class AnswerExcerpt {

    static final int MAX_LENGTH = 300;

    private static final ObjectMapper JSON = new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    /** Where web frameworks and RFC 9457 put the cause, from general to particular. */
    private static final List<String> CAUSE_FIELDS = List.of("error", "title", "message", "detail");

    /** Reaches {@code error.message}, and keeps a deeply nested answer from overflowing the stack. */
    private static final int MAX_CAUSE_DEPTH = 2;

    /** A masked number is no valid JSON, so an unlikely number stands in for it while the JSON is parsed. */
    private static final Pattern MASKED_VALUE =
            Pattern.compile("(?<![\\w.+-])" + Pattern.quote(SecretMask.REDACTED) + "(?![\\w.])");

    private static final String STAND_IN = "7406193852740619385274061";

    private static final Pattern MEDIA_TYPE = Pattern.compile("[\\w.+-]{1,40}/[\\w.+-]{1,80}");
    private static final Pattern MARKUP = Pattern.compile("(?is)<(style|script)\\b.*?(</\\1>|\\z)|<[^<>]*(>|\\z)");
    private static final Pattern BLANKS = Pattern.compile("\\s+");

    /** A segment of a path that is more likely a token than a word. */
    private static final Pattern TOKEN = Pattern.compile("(?=.*[0-9A-Z]).{8,}|.{20,}");

    /** A value or a segment of a path that tells nothing secret, such as {@code prod}, {@code send-mail} or {@code v2}. */
    private static final Pattern PLAIN = Pattern.compile("(?!.{20})([a-z]+([-_./][a-z]+)*|v?[0-9]{0,3})");

    /** The name of a header whose value is a secret, however plain it looks. */
    private static final Pattern CREDENTIAL =
            Pattern.compile("(?i)auth|key|token|secret|pass|pwd|cookie|sig|cred|session|code|pin");

    private static final Pattern PAGE_START = Pattern.compile("(?i)\\s*<(!doctype html|html)");

    private AnswerExcerpt() {}

    /** Whether the body is a whole HTML document, as servers and frameworks send before any job has seen the request. */
    static boolean isHtmlPage(AnswerBody.Start body) {
        return PAGE_START
                .matcher(new String(body.bytes(), StandardCharsets.ISO_8859_1))
                .lookingAt();
    }

    /**
     * Returns the excerpt, or an empty text if there is nothing to show.
     *
     * @param ownSecrets those of the webhook; they are ASCII, and are also recognized where the body was cut
     */
    static String of(AnswerBody.Start body, String contentType, SecretMask rowMask, List<String> ownSecrets) {
        // Only the webhook's own secrets are recognized at a cut.
        if (body.bytes().length == 0 || !(body.isWhole() || rowMask.isEmpty())) {
            return "";
        }
        AnswerMask mask = new AnswerMask(rowMask, ownSecrets);
        String type = contentType.replaceFirst("(?s);.*", "").strip();
        String cause = decode(body)
                .map(text -> mask.apply(text, body.isWhole()))
                .map(masked -> fromJson(masked).orElseGet(() -> fromText(masked, type)))
                .orElseGet(() -> "(%s)".formatted(MEDIA_TYPE.matcher(type).matches() ? type : "not text"));
        // Rewriting can also put a secret together, for example from two fields. And the endpoint's database may have
        // quoted a shortened one.
        String line = SafeText.singleLine(
                        BLANKS.matcher(rowMask.apply(mask.apply(cause, true))).replaceAll(" "))
                .strip();
        return line.codePointCount(0, line.length()) <= MAX_LENGTH
                ? line
                : line.substring(0, line.offsetByCodePoints(0, MAX_LENGTH - 1)) + "…";
    }

    /** Returns what a receiver might quote of a webhook's URL and headers, apart from plain words. */
    static List<String> secretsOf(WebhookConfig config) {
        List<String> secrets = new ArrayList<>();
        config.headers().forEach((name, value) -> {
            String text = value.reveal().strip();
            if (PLAIN.matcher(text).matches() && !CREDENTIAL.matcher(name).find()) {
                return;
            }
            secrets.add(text);
            // The credentials without their scheme, such as Bearer.
            secrets.add(text.substring(text.lastIndexOf(' ') + 1));
        });
        URI uri = config.uri();
        Stream.of(uri.getRawPath(), uri.getPath())
                .filter(path -> path != null && !Stream.of(path.split("/", -1)).allMatch(PLAIN.asMatchPredicate()))
                .forEach(path -> {
                    secrets.add(path);
                    Stream.of(path.split("/", -1))
                            .filter(TOKEN.asMatchPredicate())
                            .forEach(secrets::add);
                });
        Stream.of(uri.getRawQuery(), uri.getQuery()).filter(Objects::nonNull).forEach(query -> {
            secrets.add(query);
            // A value such as that of v=1 would hide the numbers in every answer.
            Stream.of(query.split("&", -1))
                    .map(pair -> pair.substring(pair.indexOf('=') + 1))
                    .filter(value -> value.length() > 3)
                    .forEach(secrets::add);
        });
        return secrets.stream().distinct().toList();
    }

    /** Returns empty unless the body is UTF-8 text, because the mask would miss secrets in any other encoding. */
    private static Optional<String> decode(AnswerBody.Start body) {
        CharBuffer text = CharBuffer.allocate(body.bytes().length);
        boolean isMalformed = StandardCharsets.UTF_8
                .newDecoder()
                .decode(ByteBuffer.wrap(body.bytes()), text, body.isWhole())
                .isError();
        return Optional.of(text.flip().toString()).filter(decoded -> !isMalformed && decoded.indexOf('\0') < 0);
    }

    /** Other JSON is written anew, which resolves its escapes. */
    private static Optional<String> fromJson(String masked) {
        try {
            return Optional.of(JSON.readTree(MASKED_VALUE.matcher(masked).replaceAll(STAND_IN)))
                    .filter(json -> json.isContainerNode() || json.isTextual())
                    .map(json -> causeIn(json, 0).replace(STAND_IN, SecretMask.REDACTED));
        } catch (JsonProcessingException notJson) {
            return Optional.empty();
        }
    }

    private static String causeIn(JsonNode json, int depth) {
        if (json.isTextual()) {
            return json.textValue();
        }
        String cause = CAUSE_FIELDS.stream()
                .filter(_ -> depth < MAX_CAUSE_DEPTH)
                .map(json::path)
                .filter(field -> field.isTextual() || field.isContainerNode())
                .map(field -> causeIn(field, depth + 1))
                .filter(part -> !part.isBlank())
                .distinct()
                .collect(Collectors.joining(": "));
        return cause.isEmpty() && !json.isEmpty() ? json.toString() : cause;
    }

    /** An error page would fill the excerpt with markup. */
    private static String fromText(String text, String type) {
        if (!type.toLowerCase(Locale.ROOT).equals("text/html")) {
            return text;
        }
        return MARKUP.matcher(text)
                .replaceAll(" ")
                .replace("&nbsp;", " ")
                .replace("&lt;", "<")
                .replace("&gt;", ">")
                .replaceAll("&(quot|#0?34);", "\"")
                .replaceAll("&(apos|#0?39|#x27);", "'")
                .replace("&amp;", "&");
    }
}
