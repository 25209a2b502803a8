package io.tailrace.formats.proto;

import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ProtoParser;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.formats.schema.Limits;
import java.math.BigInteger;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the text of a {@code .proto} file with Wire's parser, which the registries use too. */
final class ProtoText {

    /** A comment, a string, a word or number, or any other character. An open comment or string is one token too. */
    private static final Pattern TOKEN = Pattern.compile("""
            //[^\\n]*+ | /\\*.*?(?:\\*/|\\z)
            | "(?:[^"\\\\\\n]++|\\\\.)*+"? | '(?:[^'\\\\\\n]++|\\\\.)*+'?
            | [\\w.]++(?:(?<=[\\d.][eE])[+-]\\d++)? | .
            """, Pattern.COMMENTS | Pattern.DOTALL);

    private static final Pattern HEXADECIMAL = Pattern.compile("0[xX]\\p{XDigit}{1,32}");
    private static final Pattern OCTAL = Pattern.compile("0[0-7]{1,32}");

    /** It is a comment, so that {@code protoc} and registries ignore it. */
    private static final Pattern STATEMENT =
            Pattern.compile("/[/*\\s]++tailrace:\\s*+message\\b[\\s:=\"'<.]*+([\\w.]*+)", Pattern.CASE_INSENSITIVE);

    private ProtoText() {}

    /** Returns the names in the comments of the form {@code // tailrace:message shop.OrderPlaced}. */
    static List<String> statedMessages(String text) {
        return TOKEN.matcher(text)
                .results()
                .map(token -> STATEMENT.matcher(token.group()))
                .filter(Matcher::lookingAt)
                .map(statement -> statement.group(1))
                .distinct()
                .toList();
    }

    /** Removes the bodies of some messages at the top of a file. Accepts any text. */
    static String withoutMessages(String text, Set<String> names) {
        StringBuilder rest = new StringBuilder();
        Matcher tokens = TOKEN.matcher(text);
        String keyword = "";
        String name = "";
        int depth = 0;
        boolean isRemoved = false;
        while (tokens.find()) {
            String token = tokens.group();
            if (token.equals("{") && depth++ == 0) {
                isRemoved = keyword.equals("message") && names.contains(name);
            } else if (token.equals("}") && --depth == 0) {
                isRemoved = false;
            }
            if (!isRemoved) {
                rest.append(token);
            }
            if (!token.isBlank() && !isComment(token)) {
                keyword = name;
                name = token;
            }
        }
        return isRemoved ? text : rest.toString();
    }

    static ProtoFileElement parse(String name, String text) throws InvalidContractException {
        String plain = simplify(name, text);
        try {
            return ProtoParser.Companion.parse(Location.get(name), plain);
        } catch (RuntimeException e) {
            String problem = String.valueOf(e.getMessage());
            throw new InvalidContractException(
                    problem.contains("edition is not")
                            ? name + ": editions are not supported; write syntax = \"proto3\" or \"proto2\""
                            : name + ": "
                                    + problem.replace("Syntax error in " + name + ":", "syntax error at line ")
                                            .replaceAll("\\s+", " "));
        }
    }

    /**
     * Removes what {@code protoc} accepts and Wire refuses or misreads, and keeps lines and most columns. Wire reads
     * {@code 010} as ten, allows nothing after a trailing comment, and knows only part of the syntax of options in
     * braces, none of which affects the encoding.
     */
    private static String simplify(String name, String text) throws InvalidContractException {
        StringBuilder plain = new StringBuilder(text.length());
        Matcher tokens = TOKEN.matcher(text);
        String previous = "";
        int depth = 0;
        int optionDepth = 0;
        while (tokens.find()) {
            String token = tokens.group();
            if (token.isBlank() || token.equals("\uFEFF") || isComment(token)) {
                blank(token, plain);
                continue;
            }
            if (token.length() == 1 && "{[<".contains(token) && ++depth > Limits.DEPTH) {
                throw new InvalidContractException(
                        "%s: is nested more than %d levels deep; flatten it".formatted(name, Limits.DEPTH));
            }
            if (optionDepth > 0) {
                blank(token, plain);
            } else if (token.equals("{") && previous.equals("=")) {
                optionDepth = depth;
                plain.append('0');
            } else {
                plain.append(decimal(token));
            }
            if (token.length() == 1 && "}]>".contains(token) && --depth < optionDepth) {
                optionDepth = 0;
            }
            previous = token;
        }
        return plain.toString();
    }

    private static boolean isComment(String token) {
        return token.startsWith("//") || (token.startsWith("/*") && token.endsWith("*/"));
    }

    private static void blank(String token, StringBuilder plain) {
        token.chars().forEach(c -> plain.append(c == '\n' ? '\n' : ' '));
    }

    private static String decimal(String token) {
        if (token.charAt(0) != '.' && !Character.isDigit(token.charAt(0))) {
            return token;
        }
        if (HEXADECIMAL.matcher(token).matches()) {
            return new BigInteger(token.substring(2), 16).toString();
        }
        return OCTAL.matcher(token).matches() ? new BigInteger(token, 8).toString() : token.replace("+", "");
    }
}
