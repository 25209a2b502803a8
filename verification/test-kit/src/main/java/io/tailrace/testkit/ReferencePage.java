package io.tailrace.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Compares a page of {@code docs/reference} with the code, or rewrites it under {@code -Dreference.write}. Not thread-safe. */
public final class ReferencePage {

    private final Path file;
    private final String text;

    /** Reads the page of that name, given without its extension. */
    public ReferencePage(String name) throws IOException {
        file = Repository.path("docs/reference/" + name + ".md");
        text = Files.readString(file);
    }

    /** Asserts the whole text. */
    public void assertText(String expected) throws IOException {
        if (System.getProperty("reference.write") == null) {
            assertEquals(expected, text, file + " is out of date. Run this test with -Dreference.write.");
        } else if (!expected.equals(text)) {
            Files.writeString(file, expected);
        }
    }

    /** Asserts the first table under a heading. The last cell of each row is a description and must not be empty. */
    public void assertTable(String heading, List<String> columns, List<List<String>> rows) throws IOException {
        Matcher table = findTable(heading);
        assertText(text.substring(0, table.start(1)) + table(columns, rows) + text.substring(table.end(1)));
        rows.forEach(row -> assertFalse(row.getLast().isEmpty(), "Describe " + row.getFirst() + " in " + file));
    }

    /** Asserts all that follows a heading. */
    public void assertAfter(String heading, String expected) throws IOException {
        String line = "\n## " + heading + "\n";
        assertTrue(text.contains(line), file + " has no heading " + heading);
        assertText(text.substring(0, text.indexOf(line)) + line + expected);
    }

    /** Returns the cells of the first table under a heading, without its head and without backticks. */
    public List<List<String>> rows(String heading) {
        return findTable(heading)
                .group(1)
                .lines()
                .skip(2)
                .map(row -> Stream.of(row.substring(1, row.length() - 1).split("\\|", -1))
                        .map(cell -> cell.replace("`", "").strip())
                        .toList())
                .toList();
    }

    /** The last cell of the page's row for this name, or an empty string without one. */
    public String description(String name) {
        Matcher row = Pattern.compile("(?m)^\\| `" + Pattern.quote(name) + "`.*\\| (.*) \\|$")
                .matcher(text);
        return row.find() ? row.group(1) : "";
    }

    /** Formats a table as Markdown. */
    public static String table(List<String> columns, List<List<String>> rows) {
        StringBuilder printed = new StringBuilder(line(columns) + "|---".repeat(columns.size()) + "|\n");
        rows.forEach(row -> printed.append(line(row)));
        return printed.toString();
    }

    private Matcher findTable(String heading) {
        Matcher table = Pattern.compile("(?ms)^## " + heading + "$.*?^(\\|.*?\n)(?!\\|)")
                .matcher(text);
        assertTrue(table.find(), file + " has no table under " + heading);
        return table;
    }

    private static String line(List<String> cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }
}
