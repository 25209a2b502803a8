package io.tailrace.contract.header;

import io.tailrace.contract.record.RecordKind;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The value of {@link HeaderName#ADDRESSES}, which names the subscriptions that take a record of their stream. */
public final class Addresses {

    private static final String NOTICE_TYPE = "tailrace.enrollments";

    /**
     * The record with which a router is told to read the subscriptions' enrollments again. It has the kind {@code
     * waiting}, so every other reader of the events' retry topic passes over it.
     */
    public static final Headers NOTICE = Headers.builder()
            .put(HeaderName.KIND, RecordKind.WAITING.text())
            .put(HeaderName.CE_TYPE, NOTICE_TYPE)
            .build();

    private Addresses() {}

    public static String of(List<String> addresses) {
        return String.join(",", addresses);
    }

    public static List<String> parse(String header) {
        return List.of(header.split(",", -1));
    }

    public static boolean contains(@Nullable String header, String address) {
        return header != null && ("," + header + ",").contains("," + address + ",");
    }

    public static boolean isNotice(Headers headers) {
        return NOTICE_TYPE.equals(headers.textOrNull(HeaderName.CE_TYPE)) && !headers.has(HeaderName.CE_ID);
    }
}
