package io.tailrace.formats.json;

import com.networknt.schema.ExecutionContext;
import com.networknt.schema.format.IPv6Format;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.StrictJson;
import io.tailrace.formats.schema.Times;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the formats that JSON Schema defines. Any other format, such as {@code int64}, checks nothing. Networknt's
 * checks are used where they pass the test suite of JSON Schema. The repetitions here are possessive, so that a long
 * text needs neither backtracking nor a deep stack.
 */
final class TextFormats {

    /** More than a mailbox or an address can have. The validator's checks need quadratic time. */
    private static final int MAX_ADDRESS_LENGTH = 320;

    private static final Set<String> QUADRATIC =
            Set.of("email", "idn-email", "hostname", "idn-hostname", "ipv6", "regex");

    /** Even a short text costs a matcher or an exception. */
    private static final int STEPS_PER_TEST = 5;

    private static final int MAX_REGEX_LENGTH = 2_000;
    private static final long SECONDS_PER_DAY = Duration.ofDays(1).toSeconds();

    private static final Pattern DATE_TIME = Pattern.compile("(.{17})(\\d\\d)(?:\\.\\d++)?+([Zz+-].{0,5})");

    private static final String DURATION_TIME = "T(?:#H(?:#M(?:#S)?)?|#M(?:#S)?|#S)";
    private static final String DURATION =
            "P(?:#W|" + DURATION_TIME + "|(?:#Y(?:#M(?:#D)?)?|#M(?:#D)?|#D)(?:" + DURATION_TIME + ")?)";

    private static final String OCTET = "(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
    private static final String POINTER = "(?:/(?:[^/~]|~[01])*+)*+";
    private static final String ESCAPE = "%\\p{XDigit}{2}";
    private static final String NAME_PART = "(?:\\w|" + ESCAPE + ")++";
    private static final String VARIABLE = NAME_PART + "(?:\\." + NAME_PART + ")*+(?::[1-9]\\d{0,3}|\\*)?";
    private static final String TEMPLATE =
            "(?:[^\\p{Cc} \"%<>\\\\^`{|}]|" + ESCAPE + "|\\{[+#./;?&=,!@|]?" + VARIABLE + "(?:," + VARIABLE + ")*+})*+";

    private static final int MAX_LOCAL_PART_LENGTH = 64;

    private static final Predicate<String> IPV4 = matches(OCTET + "(?:\\." + OCTET + "){3}");
    private static final Predicate<String> IPV6 = ipv6();

    private static final Map<String, Predicate<String>> ALL = Map.ofEntries(
            Map.entry("date-time", TextFormats::isDateTime),
            Map.entry("date", text -> Times.date(text) != null),
            Map.entry("time", text -> isDateTime("2000-01-01T" + text)),
            Map.entry("duration", matches(DURATION.replace("#", "\\d++"))),
            Map.entry("email", mailbox(false)),
            Map.entry("idn-email", mailbox(true)),
            Map.entry("hostname", HostNames::isAscii),
            Map.entry("idn-hostname", HostNames::isInternational),
            Map.entry("ipv4", IPV4),
            Map.entry("ipv6", IPV6),
            Map.entry("uuid", matches("\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}")),
            Map.entry("uri", uri(false, true)),
            Map.entry("uri-reference", uri(false, false)),
            Map.entry("iri", uri(true, true)),
            Map.entry("iri-reference", uri(true, false)),
            Map.entry("uri-template", matches(TEMPLATE)),
            Map.entry("json-pointer", matches(POINTER)),
            Map.entry("relative-json-pointer", matches("(?:0|[1-9]\\d*+)(?:#|" + POINTER + ")")),
            Map.entry("regex", text -> text.length() <= MAX_REGEX_LENGTH && Regex.isEcma(text)));

    private TextFormats() {}

    static Set<String> names() {
        return ALL.keySet();
    }

    static Predicate<String> of(String name) {
        Predicate<String> format = ALL.get(name);
        if (format == null) {
            return _ -> true;
        }
        boolean isQuadratic = QUADRATIC.contains(name);
        return text -> {
            long length = Math.min(text.length(), MAX_ADDRESS_LENGTH);
            Budget.current().spend(STEPS_PER_TEST);
            Budget.current().read(4L * text.length() + (isQuadratic ? length * length / 4 : 0));
            return format.test(text);
        };
    }

    /**
     * Allows line breaks in base64, which PostgreSQL's {@code encode} writes.
     *
     * @param content a value of {@link Assertions#CONTENT}
     */
    static boolean contains(String text, String content) {
        Budget.current().spend(STEPS_PER_TEST);
        Budget.current().read(4L * text.length());
        try {
            Bytes bytes = content.endsWith("base64")
                    ? Bytes.of(Base64.getDecoder().decode(text.replace("\r", "").replace("\n", "")))
                    : Bytes.utf8(text);
            if (content.startsWith("JSON")) {
                StrictJson.parse(bytes);
            }
            return true;
        } catch (IllegalArgumentException | StrictJson.MalformedException _) {
            return false;
        }
    }

    /** Unlike a conversion, the format allows any fraction, and a leap second at the end of a day in UTC. */
    private static boolean isDateTime(String text) {
        if (Times.instant(text) != null) {
            return true;
        }
        Matcher parts = DATE_TIME.matcher(text);
        if (!parts.matches()) {
            return false;
        }
        boolean isLeap = parts.group(2).equals("60");
        Instant second = Times.instant(parts.group(1) + (isLeap ? "59" : parts.group(2)) + parts.group(3));
        return second != null && (!isLeap || (second.getEpochSecond() + 1) % SECONDS_PER_DAY == 0);
    }

    /** The grammar of RFC 5321 and RFC 6531. */
    private static Predicate<String> mailbox(boolean isInternational) {
        String beyondAscii = isInternational ? "\\P{ASCII}" : "";
        String atom = "[\\w!#$%&'*+/=?^`{|}~\\-" + beyondAscii + "]++";
        String quoted = "\"(?:[ !#-\\[\\]-~" + beyondAscii + "]|\\\\[ -~])*+\"";
        Pattern mailbox = Pattern.compile("(?<local>" + atom + "(?:\\." + atom + ")*+|" + quoted + ")@"
                + "(?:\\[(?i:IPv6:)(?<ipv6>[^]]++)]|\\[(?<ipv4>[^]]++)]|(?<domain>.++))");
        return text -> {
            Matcher parts = mailbox.matcher(text);
            if (text.length() > MAX_ADDRESS_LENGTH || !parts.matches() || parts.end("local") > MAX_LOCAL_PART_LENGTH) {
                return false;
            }
            String domain = parts.group("domain");
            if (domain != null) {
                return HostNames.hasPlainLabels(domain) || (isInternational && HostNames.isInternational(domain));
            }
            return parts.group("ipv6") != null ? IPV6.test(parts.group("ipv6")) : IPV4.test(parts.group("ipv4"));
        };
    }

    /** The grammar of RFC 3986 and RFC 3987. */
    private static Predicate<String> uri(boolean isInternational, boolean needsScheme) {
        String plain = "\\w.~!$&'()*+,;=\\-"
                + (isInternational ? "\\xA0-\\uD7FF\\uF900-\\uFDCF\\uFDF0-\\uFFEF\\x{10000}-\\x{EFFFD}" : "");
        String privateUse = isInternational ? "\\uE000-\\uF8FF\\x{F0000}-\\x{10FFFD}" : "";
        String scheme = "[A-Za-z][A-Za-z0-9+.-]*+:";
        String host = "(?:\\[(?:[Vv]\\p{XDigit}++\\.[\\w.~!$&'()*+,;=:-]++|(?<ipv6>[\\p{XDigit}:.]++))]|" + anyOf(plain)
                + ")";
        String authority = "//(?:" + anyOf(plain + ":") + "@)?" + host + "(?::\\d*+)?(?![^/?#])";
        Pattern uri = Pattern.compile((needsScheme ? scheme : "(?:" + scheme + "|(?![^/?#:]*+:))")
                + "(?:" + authority + "|(?!//))" + anyOf(plain + ":@/")
                + "(?:\\?" + anyOf(plain + privateUse + ":@/?") + ")?"
                + "(?:#" + anyOf(plain + ":@/?") + ")?");
        return text -> {
            Matcher parts = uri.matcher(text);
            return parts.matches() && (parts.group("ipv6") == null || IPV6.test(parts.group("ipv6")));
        };
    }

    private static String anyOf(String characters) {
        return "(?:[" + characters + "]++|" + ESCAPE + ")*+";
    }

    private static Predicate<String> matches(String pattern) {
        return Pattern.compile(pattern).asMatchPredicate();
    }

    /** The format does not look at the context. */
    private static Predicate<String> ipv6() {
        IPv6Format format = new IPv6Format();
        ExecutionContext unused = new ExecutionContext();
        return text -> text.length() <= MAX_ADDRESS_LENGTH && format.matches(unused, text);
    }
}
