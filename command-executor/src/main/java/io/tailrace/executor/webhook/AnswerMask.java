package io.tailrace.executor.webhook;

import io.tailrace.contract.redact.SecretMask;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Masks the secrets in the text of an answer, however the endpoint has escaped them, and changes nothing else.
 *
 * <p>It decodes a copy of the text step by step, searches after each step, and masks all finds at once in the original.
 * Masking between the steps would hide a short secret within a longer one that is still escaped, and leave the rest of the
 * longer one unrecognized. Immutable.
 */
final class AnswerMask {

    /** One character, as JSON, HTML or a URL escapes it. The executor itself sends a row's headers in the last form. */
    private static final Step UNESCAPE = new Step(
            Pattern.compile("\\\\(u\\p{XDigit}{4}|[\"'\\\\/bfnrt])"
                    + "|&(#[0-9]{1,6}|#[xX]\\p{XDigit}{1,5}|amp|lt|gt|quot|apos|nbsp);"
                    + "|%[0-7]\\p{XDigit}|%[c-fC-F]\\p{XDigit}(%[89abAB]\\p{XDigit}){1,3}"),
            AnswerMask::unescape);

    /** Escapes nest, for example if an error quotes the JSON of a request within a JSON string. */
    private static final List<Step> STEPS = List.of(
            UNESCAPE,
            UNESCAPE,
            UNESCAPE,
            UNESCAPE,
            new Step(Pattern.compile("[\\h\\v]+"), _ -> " "),
            new Step(Pattern.compile("(?: |<[^<>]*>)++"), _ -> " "));

    private static final Pattern CUT_ESCAPE =
            Pattern.compile("(\\\\(u\\p{XDigit}{0,3})?|&#?\\w{0,6}|%\\p{XDigit}?)\\z");

    /** Replaces each match by a text that is no longer than the match. */
    private record Step(Pattern pattern, UnaryOperator<String> replacement) {

        String apply(String text) {
            return pattern.matcher(text)
                    .replaceAll(match -> Matcher.quoteReplacement(replacement.apply(match.group())));
        }
    }

    /** @param origins the position in the original of each character, and of the end */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Decoded(String text, int[] origins) {

        Decoded after(Step step) {
            StringBuilder next = new StringBuilder();
            int[] nextOrigins = new int[origins.length];
            int from = 0;
            for (Matcher match = step.pattern().matcher(text); match.find(); from = match.end()) {
                System.arraycopy(origins, from, nextOrigins, next.length(), match.start() - from);
                int start = next.append(text, from, match.start()).length();
                next.append(step.replacement().apply(match.group()));
                Arrays.fill(nextOrigins, start, next.length(), origins[match.start()]);
            }
            System.arraycopy(origins, from, nextOrigins, next.length(), text.length() - from + 1);
            return new Decoded(next.append(text, from, text.length()).toString(), nextOrigins);
        }
    }

    private final SecretMask mask;
    private final List<String> ownSecrets;

    /** @param ownSecrets those of the webhook */
    AnswerMask(SecretMask rowMask, List<String> ownSecrets) {
        SecretMask all = rowMask.and(ownSecrets);
        // The steps also change a secret that has line breaks, or that itself looks like an escape or a tag.
        for (Step step : STEPS) {
            all = all.andRewritten(secret -> step.apply(secret).strip());
        }
        this.mask = all;
        this.ownSecrets = ownSecrets;
    }

    /** @param isWhole false if the text was cut. An end that may begin one of the webhook's secrets is then dropped */
    String apply(String text, boolean isWhole) {
        BitSet secret = new BitSet();
        int end = text.length();
        for (Decoded decoded : decodingsOf(text)) {
            int[] origins = decoded.origins();
            mask.find(decoded.text()).stream().forEach(each -> secret.set(origins[each], origins[each + 1]));
            end = isWhole ? end : Math.min(end, origins[startOfCutSecret(decoded.text())]);
        }
        StringBuilder masked = new StringBuilder();
        for (int i = 0; i < end; i++) {
            if (!secret.get(i)) {
                masked.append(text.charAt(i));
            } else if (i == 0 || !secret.get(i - 1)) {
                masked.append(SecretMask.REDACTED);
            }
        }
        return masked.toString();
    }

    private static List<Decoded> decodingsOf(String text) {
        List<Decoded> all = new ArrayList<>();
        all.add(new Decoded(text, IntStream.rangeClosed(0, text.length()).toArray()));
        STEPS.forEach(step -> all.add(all.getLast().after(step)));
        return all;
    }

    private int startOfCutSecret(String text) {
        String cut = CUT_ESCAPE.matcher(text).replaceFirst("");
        int end = cut.length();
        for (String secret : ownSecrets) {
            for (int start = Math.max(0, cut.length() - secret.length()); start < end; start++) {
                if (secret.regionMatches(0, cut, start, cut.length() - start)) {
                    end = start;
                }
            }
        }
        return end;
    }

    private static String unescape(String escape) {
        if (escape.startsWith("%")) {
            return URLDecoder.decode(escape, StandardCharsets.UTF_8);
        }
        if (escape.startsWith("\\u")) {
            return Character.toString(HexFormat.fromHexDigits(escape, 2, 6));
        }
        if (escape.startsWith("&#")) {
            String number = escape.substring(2, escape.length() - 1).toLowerCase(Locale.ROOT);
            return Character.toString(
                    number.startsWith("x") ? Integer.parseInt(number.substring(1), 16) : Integer.parseInt(number));
        }
        return switch (escape) {
            case "&amp;" -> "&";
            case "&lt;" -> "<";
            case "&gt;" -> ">";
            case "&quot;" -> "\"";
            case "&apos;" -> "'";
            case "&nbsp;" -> " ";
            case "\\/" -> "/";
            default -> escape.translateEscapes();
        };
    }
}
