package io.tailrace.executor.claim;

import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Scans a handler's SQL for statements and calls that control the transaction or change session state.
 *
 * <p>Only the leading keywords of each statement are checked. Quotes, dollar quotes and comments are skipped by
 * PostgreSQL's lexical rules, with {@code standard_conforming_strings} on. An unterminated one extends to the end of
 * the text, so no input causes an error. A second pass looks for calls only if the text mentions a forbidden function.
 * Instances are single use and not thread-safe.
 */
final class ForbiddenSqlScanner {

    /** Functions whose locks outlive the transaction. */
    private static final Set<String> SESSION_LOCK_FUNCTIONS = Set.of(
            "PG_ADVISORY_LOCK", "PG_ADVISORY_LOCK_SHARED", "PG_TRY_ADVISORY_LOCK", "PG_TRY_ADVISORY_LOCK_SHARED");

    private static final String SET_CONFIG = "SET_CONFIG";

    private static final Pattern FUNCTION_NAMES =
            Pattern.compile("set_config|pg_(?:try_)?advisory_lock", Pattern.CASE_INSENSITIVE);

    private final String sql;
    private int position;

    /** Inside BEGIN ATOMIC, where the next END closes the function body and not the transaction. */
    private boolean inFunctionBody;

    private ForbiddenSqlScanner(String sql) {
        this.sql = sql;
    }

    /** Returns the first forbidden statement keyword, or else function name, in upper case; empty if there is none. */
    static String findFirst(String sql) {
        String verb = findForbiddenStatement(sql);
        return verb.isEmpty() && FUNCTION_NAMES.matcher(sql).find()
                ? new ForbiddenSqlScanner(sql).findForbiddenCall()
                : verb;
    }

    private static String findForbiddenStatement(String sql) {
        ForbiddenSqlScanner scanner = new ForbiddenSqlScanner(sql);
        while (true) {
            String verb = scanner.readForbiddenKeyword();
            if (!verb.isEmpty() || !scanner.nextStatement()) {
                return verb;
            }
        }
    }

    private String readForbiddenKeyword() {
        String first = readWord();
        return switch (first) {
            case "ABORT", "BEGIN", "COMMIT", "DISCARD", "LISTEN" -> first;
            case "SET" -> isTransactionScoped() ? "" : first;
            case "END" -> closesBody() ? "" : first;
            case "START", "PREPARE" -> readWord().equals("TRANSACTION") ? first + " TRANSACTION" : "";
            case "ROLLBACK" -> isToSavepoint() ? "" : first;
            default -> "";
        };
    }

    private boolean isTransactionScoped() {
        String next = readWord();
        return next.equals("LOCAL") || next.equals("CONSTRAINTS") || next.equals("TRANSACTION");
    }

    private boolean isToSavepoint() {
        String next = readWord();
        return (next.equals("WORK") || next.equals("TRANSACTION") ? readWord() : next).equals("TO");
    }

    private boolean closesBody() {
        boolean closes = inFunctionBody;
        inFunctionBody = false;
        return closes;
    }

    /** Advances past the next statement terminator. Returns false if there is none. */
    private boolean nextStatement() {
        if (sql.indexOf(';', position) < 0) {
            return false;
        }
        while (position < sql.length()) {
            char c = sql.charAt(position);
            if (c == ';') {
                position++;
                return true;
            }
            if (isWordStart(c)) {
                skipWord();
            } else {
                skipNonWord(c);
            }
        }
        return false;
    }

    /** Skips a quoted token, a comment, or else one character. */
    private void skipNonWord(char c) {
        if (c == '\'' || c == '"') {
            skipQuoted(c, false);
        } else if (c == '$') {
            skipDollarQuoted();
        } else if (!skipComment()) {
            position++;
        }
    }

    private void skipWord() {
        if (readWordOrEscapeString().equals("BEGIN") && readWord().equals("ATOMIC")) {
            inFunctionBody = true;
        }
    }

    /** Reads the next word. For an escape string, skips the literal and returns "E". */
    private String readWordOrEscapeString() {
        String word = readWord();
        if (word.equals("E") && isAt('\'')) {
            skipQuoted('\'', true);
        }
        return word;
    }

    private boolean isAt(char c) {
        return position < sql.length() && sql.charAt(position) == c;
    }

    private String findForbiddenCall() {
        while (position < sql.length()) {
            char c = sql.charAt(position);
            if (!isWordStart(c)) {
                skipNonWord(c);
                continue;
            }
            String word = readWordOrEscapeString();
            if (SESSION_LOCK_FUNCTIONS.contains(word)
                    ? isAtArgumentList()
                    : word.equals(SET_CONFIG) && isAtArgumentList() && !isLocal()) {
                return word;
            }
        }
        return "";
    }

    private boolean isAtArgumentList() {
        skipWhitespace();
        return isAt('(');
    }

    /**
     * Returns whether the call's third argument is the literal true. Keeps the position, because the first two may
     * contain calls.
     */
    private boolean isLocal() {
        int before = position;
        position++;
        boolean local = skipArguments(2) && isTrue();
        position = before;
        return local;
    }

    private boolean isTrue() {
        String word = readWord();
        if (word.equals("IS_LOCAL") && skipNamedArgumentOperator()) {
            word = readWord();
        }
        skipWhitespace();
        return word.equals("TRUE") && isAt(')');
    }

    private boolean skipNamedArgumentOperator() {
        skipWhitespace();
        boolean named = sql.startsWith("=>", position) || sql.startsWith(":=", position);
        position += named ? 2 : 0;
        return named;
    }

    private boolean skipArguments(int count) {
        boolean skipped = true;
        for (int n = 0; skipped && n < count; n++) {
            skipped = nextArgument();
        }
        return skipped;
    }

    /** Advances past the comma after this argument. Returns false for the last argument. */
    private boolean nextArgument() {
        int depth = 0;
        while (position < sql.length()) {
            char c = sql.charAt(position);
            if (isWordStart(c)) {
                readWordOrEscapeString();
                continue;
            }
            if (c == ')' && depth == 0) {
                return false;
            }
            depth += c == '(' || c == '[' ? 1 : c == ')' || c == ']' ? -1 : 0;
            skipNonWord(c);
            if (c == ',' && depth == 0) {
                return true;
            }
        }
        return false;
    }

    /** Skips whitespace and comments, then reads a word in upper case; empty if the next token is not a word. */
    private String readWord() {
        skipWhitespace();
        int start = position;
        if (position < sql.length() && isWordStart(sql.charAt(position))) {
            while (position < sql.length() && isWordPart(sql.charAt(position))) {
                position++;
            }
        }
        return sql.substring(start, position).toUpperCase(Locale.ROOT);
    }

    private void skipWhitespace() {
        while (position < sql.length() && (isBlank(sql.charAt(position)) || skipComment())) {
            if (position < sql.length() && isBlank(sql.charAt(position))) {
                position++;
            }
        }
    }

    /** Returns false if no comment starts at the current position. */
    private boolean skipComment() {
        if (sql.startsWith("--", position)) {
            while (position < sql.length() && sql.charAt(position) != '\n' && sql.charAt(position) != '\r') {
                position++;
            }
            return true;
        }
        if (!sql.startsWith("/*", position)) {
            return false;
        }
        int depth = 0;
        do {
            if (sql.startsWith("/*", position)) {
                depth++;
                position += 2;
            } else if (sql.startsWith("*/", position)) {
                depth--;
                position += 2;
            } else {
                position++;
            }
        } while (depth > 0 && position < sql.length());
        return true;
    }

    /** Skips a quoted string or identifier, including doubled quotes. */
    private void skipQuoted(char quote, boolean backslashEscapes) {
        for (position++; position < sql.length(); position++) {
            char c = sql.charAt(position);
            if (c == quote) {
                position++;
                if (position == sql.length() || sql.charAt(position) != quote) {
                    return;
                }
            } else if (c == '\\' && backslashEscapes) {
                position++;
            }
        }
        position = sql.length();
    }

    private void skipDollarQuoted() {
        int tag = position + 1;
        if (tag < sql.length() && isWordStart(sql.charAt(tag))) {
            while (tag < sql.length() && isWordPart(sql.charAt(tag)) && sql.charAt(tag) != '$') {
                tag++;
            }
        }
        if (tag >= sql.length() || sql.charAt(tag) != '$') {
            position++; // A positional parameter such as $1.
            return;
        }
        String delimiter = sql.substring(position, tag + 1);
        int end = sql.indexOf(delimiter, tag + 1);
        position = end < 0 ? sql.length() : end + delimiter.length();
    }

    private static boolean isBlank(char c) {
        return c == ' ' || (c >= '\t' && c <= '\r');
    }

    private static boolean isWordStart(char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c >= 0x80;
    }

    private static boolean isWordPart(char c) {
        return isWordStart(c) || (c >= '0' && c <= '9') || c == '$';
    }
}
