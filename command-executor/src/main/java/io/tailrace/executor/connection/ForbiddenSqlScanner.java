package io.tailrace.executor.connection;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Scans a handler's SQL for statements and calls that control the transaction or change session state, and for the settings
 * that it may change.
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

    private static final Pattern LOCAL_SETTING = Pattern.compile("set_config|\\blocal\\b", Pattern.CASE_INSENSITIVE);
    private static final Pattern QUOTED_NAME = Pattern.compile("['\"]([^'\"]*+)['\"]$");

    /** The settings that SET also knows by other words. */
    private static final Map<String, String> SPECIAL_SETTINGS = Map.of(
            "SCHEMA", "search_path",
            "TIME ZONE", "timezone",
            "SESSION AUTHORIZATION", "session_authorization",
            "NAMES", "client_encoding",
            "XML OPTION", "xmloption");

    /** PostgreSQL treats every character beyond ASCII as a letter. */
    private static final String LETTER = "A-Za-z_\\P{ASCII}";

    private static final Pattern WORD = Pattern.compile("(?![eE]')[%1$s][%1$s0-9$]*".formatted(LETTER));

    /** An escape string, a string, an identifier, a dollar quote. Possessive groups do not recurse, so any length is safe. */
    private static final Pattern QUOTED_TEXT = Pattern.compile(
            String.join(
                    "|",
                    "[eE]'(?:[^'\\\\]++|''|\\\\.?)*+'?",
                    "'(?:[^']++|'')*+'?",
                    "\"(?:[^\"]++|\"\")*+\"?",
                    "(\\$(?:[%1$s][%1$s0-9]*)?\\$).*?(?:\\1|\\z)".formatted(LETTER)),
            Pattern.DOTALL);

    private static final Pattern BLANK_OR_LINE_COMMENT = Pattern.compile("\\s+|--[^\\r\\n]*");

    /** The token for any string or quoted identifier. */
    private static final String QUOTED = "'";

    private final String sql;
    private int position;

    /** Inside BEGIN ATOMIC, where the next END closes the function body and not the transaction. */
    private boolean inFunctionBody;

    private ForbiddenSqlScanner(String sql) {
        this.sql = sql;
    }

    /** Returns the first forbidden statement keyword, or else function name, in upper case; empty if there is none. */
    static String findFirst(String sql) {
        String verb = new ForbiddenSqlScanner(sql).findForbiddenStatement();
        return verb.isEmpty() && FUNCTION_NAMES.matcher(sql).find()
                ? new ForbiddenSqlScanner(sql).findForbiddenCall()
                : verb;
    }

    /**
     * Returns the settings that allowed SQL changes for its transaction, in lower case. A name that is a parameter of {@code
     * set_config} is returned as a question mark and the parameter's number.
     */
    static List<String> findLocalSettings(String sql) {
        return LOCAL_SETTING.matcher(sql).find() ? new ForbiddenSqlScanner(sql).readLocalSettings() : List.of();
    }

    private List<String> readLocalSettings() {
        List<String> names = new ArrayList<>();
        int parameters = 0;
        String before = ";";
        for (String token = next(); !token.isEmpty(); token = next()) {
            if (token.equals("?") && !accept("?")) {
                parameters++;
            } else if (token.equals("SET") && before.equals(";") && accept("LOCAL")) {
                names.add(readSettingName());
            } else if (token.equals(SET_CONFIG) && accept("(")) {
                names.add(accept("?") ? "?" + ++parameters : readQuoted().orElse(""));
            }
            before = token;
        }
        // PostgreSQL itself restores the characteristics of a transaction when a savepoint is released.
        names.removeIf(name -> name.isEmpty() || name.matches("transaction(_read_only|_isolation|_deferrable)?"));
        return names;
    }

    private String readSettingName() {
        for (Map.Entry<String, String> special : SPECIAL_SETTINGS.entrySet()) {
            int start = position;
            if (accept(special.getKey().split(" ")) && !accept(".")) {
                return special.getValue();
            }
            position = start;
        }
        List<String> parts = new ArrayList<>();
        do {
            parts.add(readQuoted().orElseGet(() -> next().toLowerCase(Locale.ROOT)));
        } while (accept("."));
        return String.join(".", parts);
    }

    /** Reads a quoted name, if one comes next. No setting has a quote in its name. */
    private Optional<String> readQuoted() {
        int start = position;
        if (!accept(QUOTED)) {
            return Optional.empty();
        }
        Matcher name = QUOTED_NAME.matcher(sql).region(start, position);
        return Optional.of(name.find() ? name.group(1).toLowerCase(Locale.ROOT) : "");
    }

    private String findForbiddenStatement() {
        String verb = peekForbiddenKeyword();
        while (verb.isEmpty() && nextStatement()) {
            verb = peekForbiddenKeyword();
        }
        return verb;
    }

    private String peekForbiddenKeyword() {
        int start = position;
        String first = next();
        String verb = switch (first) {
            case "ABORT", "BEGIN", "COMMIT", "DISCARD", "LISTEN" -> first;
            case "SET" -> accept("LOCAL") || accept("CONSTRAINTS") || accept("TRANSACTION") ? "" : first;
            case "END" -> closesBody() ? "" : first;
            case "START", "PREPARE" -> accept("TRANSACTION") ? first + " TRANSACTION" : "";
            case "ROLLBACK" -> accept("TO") || accept("WORK", "TO") || accept("TRANSACTION", "TO") ? "" : first;
            default -> "";
        };
        position = start;
        return verb;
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
        for (String token = next(); !token.isEmpty(); token = next()) {
            if (token.equals(";")) {
                return true;
            }
            inFunctionBody |= token.equals("BEGIN") && accept("ATOMIC");
        }
        return false;
    }

    private String findForbiddenCall() {
        for (String token = next(); !token.isEmpty(); token = next()) {
            boolean takesSessionLock = SESSION_LOCK_FUNCTIONS.contains(token) && accept("(");
            if (takesSessionLock || (token.equals(SET_CONFIG) && accept("(") && !isLocal())) {
                return token;
            }
        }
        return "";
    }

    /**
     * Returns whether the call's third argument is the literal true. Keeps the position, because the first two may
     * contain calls.
     */
    private boolean isLocal() {
        int before = position;
        boolean local = skipArguments(2)
                && (accept("TRUE", ")")
                        || accept("IS_LOCAL", "=", ">", "TRUE", ")")
                        || accept("IS_LOCAL", ":", "=", "TRUE", ")"));
        position = before;
        return local;
    }

    /** Advances past that many commas of the current call. Returns false if the call ends first. */
    private boolean skipArguments(int count) {
        int depth = 0;
        int commas = 0;
        while (commas < count && depth >= 0 && position < sql.length()) {
            switch (next()) {
                case "(", "[" -> depth++;
                case ")", "]" -> depth--;
                case "," -> commas += depth == 0 ? 1 : 0;
                default -> {}
            }
        }
        return commas == count;
    }

    /** Advances past these tokens if all of them come next. */
    private boolean accept(String... tokens) {
        int start = position;
        for (String token : tokens) {
            if (!next().equals(token)) {
                position = start;
                return false;
            }
        }
        return true;
    }

    /** Reads a word in upper case, {@link #QUOTED}, or one other character. Returns an empty string at the end. */
    private String next() {
        do {
            skipBlockComments();
        } while (!read(BLANK_OR_LINE_COMMENT).isEmpty());
        String word = read(WORD).toUpperCase(Locale.ROOT);
        if (!word.isEmpty() || position == sql.length()) {
            return word;
        }
        return read(QUOTED_TEXT).isEmpty() ? String.valueOf(sql.charAt(position++)) : QUOTED;
    }

    /** Reads the match at the current position; empty if there is none. */
    private String read(Pattern pattern) {
        Matcher matcher = pattern.matcher(sql).region(position, sql.length());
        String text = matcher.lookingAt() ? matcher.group() : "";
        position += text.length();
        return text;
    }

    private void skipBlockComments() {
        int depth = 0;
        while (position < sql.length() && (depth > 0 || sql.startsWith("/*", position))) {
            if (sql.startsWith("/*", position)) {
                depth++;
                position += 2;
            } else if (sql.startsWith("*/", position)) {
                depth--;
                position += 2;
            } else {
                position++;
            }
        }
    }
}
