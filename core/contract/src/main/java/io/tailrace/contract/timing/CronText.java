package io.tailrace.contract.timing;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Cleans a pasted cron expression and splits it into fields. It recognizes what is often pasted with one, but does not
 * quote that in a message, because a crontab line's command can hold a password.
 */
final class CronText {

    /** Enough to list every minute, and it bounds the work for one expression. */
    private static final int MAX_LENGTH = 256;

    /** The zero-width space, the word joiner and the byte order mark. */
    private static final Pattern INVISIBLE = Pattern.compile("[\\x{200B}\\x{2060}\\x{FEFF}]");

    private static final Pattern BLANKS = Pattern.compile("[\\h\\v]+");

    private static final Pattern QUOTED = Pattern.compile("[\"'`“„‘](.*)[\"'`”“’]");

    private static final Pattern ZONE = Pattern.compile("(^| )(CRON_)?TZ ?=| (UTC|GMT)$");

    private static final Pattern BROKEN_FIELD = Pattern.compile("[,/-]( |$)| [,-]| /( |$)");

    /** The shape of a day of week or a year, which tells a sixth or seventh field from a command. */
    private static final Pattern LATE_FIELD =
            Pattern.compile("(?:[\\d*?,/#L\\p{Pd}]|(?:MON|TUE|WED|THU|FRI|SAT|SUN)[SNERU]*+(?:DAY)?)++");

    private static final String EXAMPLE = "such as '0 2 * * *'";

    private CronText() {}

    /** Returns the expression without quotes, with single spaces, and in upper case unless it begins with {@code @}. */
    static String clean(String pasted) {
        if (pasted.length() > MAX_LENGTH) {
            throw refusal("is longer than " + MAX_LENGTH + " characters; write only the fields, with ranges and steps");
        }
        String text = BLANKS.matcher(INVISIBLE.matcher(pasted).replaceAll(""))
                .replaceAll(" ")
                .strip();
        Matcher quoted = QUOTED.matcher(text);
        if (quoted.matches()) {
            text = quoted.group(1).strip();
        }
        return text.startsWith("@") ? text.toLowerCase(Locale.ROOT) : text.toUpperCase(Locale.ROOT);
    }

    /** Returns the five, six or seven fields of a clean expression, which hold only printable ASCII. */
    static List<String> fields(String text) {
        refuseOtherNotations(text);
        List<String> words = List.of(text.split(" ", -1));
        if (text.startsWith("@")) {
            List<String> fields = fields(expand(words.get(0)));
            if (words.size() > 1) {
                throw refusal("has text after " + words.get(0) + "; remove the command or comment");
            }
            return fields;
        }
        int count = Math.min(5, words.size());
        while (count < words.size() && isLateField(words.get(count))) {
            count++;
        }
        refuseStrayCharacters(String.join(" ", words.subList(0, count)));
        if (count < words.size()) {
            throw refusal("has text after field " + count + " that is no day of week (SUN to SAT) or year;"
                    + " remove any user, command, comment or zone");
        }
        if (count < 5 || count > 7) {
            throw refusal("has " + count + (count == 1 ? " field" : " fields")
                    + "; write 5 (minute, hour, day of month, month, day of week), 6 (second first) or 7 (year last), "
                    + EXAMPLE);
        }
        if (count == 6
                && (words.get(2).equals("?")
                        || words.get(4).equals("?")
                        || words.get(5).matches("\\d{4}.*"))) {
            throw refusal("seems to begin with the minute and end with the year; put 0 for the second in front");
        }
        return words;
    }

    private static boolean isLateField(String word) {
        return !word.startsWith("#") && LATE_FIELD.matcher(word).matches();
    }

    private static void refuseOtherNotations(String text) {
        if (text.isEmpty()) {
            throw refusal("is empty; write five fields, " + EXAMPLE);
        }
        if (text.equals("-")) {
            throw refusal("'-' turns a task off in Spring; pause or remove the schedule instead");
        }
        if (ZONE.matcher(text).find()) {
            throw refusal("names a time zone; remove that part (such as CRON_TZ=), and set the schedule's zone");
        }
        if (text.startsWith("${") || text.startsWith("#{")) {
            throw refusal("is a placeholder that was not resolved; pass its value");
        }
        if (text.matches("(#|@scheduled|[A-Z_]{2,} ?[(:=]).*")) {
            throw refusal("has text before its fields; write only the fields, " + EXAMPLE);
        }
    }

    private static void refuseStrayCharacters(String fields) {
        for (int character : fields.codePoints().toArray()) {
            if (character < ' ' || character > '~' || "\"'`\\".indexOf(character) >= 0) {
                throw refusal("has the character U+%04X (%s); remove it, or type the expression again"
                        .formatted(character, Objects.toString(Character.getName(character), "unassigned")));
            }
        }
        if (BROKEN_FIELD.matcher(fields).find()) {
            throw refusal("has an incomplete list, range or step; write each without blanks, such as 1,15 or 1-5");
        }
    }

    private static String expand(String name) {
        return switch (name) {
            case "@yearly", "@annually" -> "0 0 1 1 *";
            case "@monthly" -> "0 0 1 * *";
            case "@weekly" -> "0 0 * * SUN";
            case "@daily", "@midnight" -> "0 0 * * *";
            case "@hourly" -> "0 * * * *";
            case "@every" -> throw refusal("@every is not cron; use an interval (every) instead");
            case "@reboot" -> throw refusal("@reboot names no time; insert the command when the application starts");
            default ->
                throw refusal("has an unknown name after @; write @hourly, @daily, @weekly, @monthly or @yearly");
        };
    }

    private static IllegalArgumentException refusal(String causeAndFix) {
        return new IllegalArgumentException("the expression " + causeAndFix);
    }
}
