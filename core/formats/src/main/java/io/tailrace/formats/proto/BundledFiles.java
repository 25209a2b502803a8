package io.tailrace.formats.proto;

import com.google.protobuf.AnyProto;
import com.google.protobuf.ApiProto;
import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DurationProto;
import com.google.protobuf.EmptyProto;
import com.google.protobuf.FieldMaskProto;
import com.google.protobuf.SourceContextProto;
import com.google.protobuf.StructProto;
import com.google.protobuf.TimestampProto;
import com.google.protobuf.TypeProto;
import com.google.protobuf.WrappersProto;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The files that a schema may import without having them. Registries know them too, and return no reference to them. */
final class BundledFiles {

    private static final String GOOGLE_TYPE = "syntax = 'proto3'; package google.type; ";

    /** The layouts of Google's common types and of Confluent's decimal. */
    private static final Map<String, String> COMMON = Map.ofEntries(
            googleType("calendar_period", """
                    enum CalendarPeriod { CALENDAR_PERIOD_UNSPECIFIED = 0; DAY = 1; WEEK = 2; FORTNIGHT = 3; MONTH = 4;
                      QUARTER = 5; HALF = 6; YEAR = 7; }"""),
            googleType("color", """
                    import 'google/protobuf/wrappers.proto';
                    message Color { float red = 1; float green = 2; float blue = 3;
                      google.protobuf.FloatValue alpha = 4; }"""),
            googleType("date", "message Date { int32 year = 1; int32 month = 2; int32 day = 3; }"),
            googleType("datetime", """
                    import 'google/protobuf/duration.proto';
                    message DateTime { int32 year = 1; int32 month = 2; int32 day = 3; int32 hours = 4;
                      int32 minutes = 5; int32 seconds = 6; int32 nanos = 7;
                      oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; } }
                    message TimeZone { string id = 1; string version = 2; }"""),
            googleType("dayofweek", """
                    enum DayOfWeek { DAY_OF_WEEK_UNSPECIFIED = 0; MONDAY = 1; TUESDAY = 2; WEDNESDAY = 3; THURSDAY = 4;
                      FRIDAY = 5; SATURDAY = 6; SUNDAY = 7; }"""),
            googleType("decimal", "message Decimal { string value = 1; }"),
            googleType("expr", """
                    message Expr { string expression = 1; string title = 2; string description = 3;
                      string location = 4; }"""),
            googleType("fraction", "message Fraction { int64 numerator = 1; int64 denominator = 2; }"),
            googleType("interval", """
                    import 'google/protobuf/timestamp.proto';
                    message Interval { google.protobuf.Timestamp start_time = 1;
                      google.protobuf.Timestamp end_time = 2; }"""),
            googleType("latlng", "message LatLng { double latitude = 1; double longitude = 2; }"),
            googleType("money", "message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }"),
            googleType("month", """
                    enum Month { MONTH_UNSPECIFIED = 0; JANUARY = 1; FEBRUARY = 2; MARCH = 3; APRIL = 4; MAY = 5;
                      JUNE = 6; JULY = 7; AUGUST = 8; SEPTEMBER = 9; OCTOBER = 10; NOVEMBER = 11; DECEMBER = 12; }"""),
            googleType("phone_number", """
                    message PhoneNumber { message ShortCode { string region_code = 1; string number = 2; }
                      oneof kind { string e164_number = 1; ShortCode short_code = 2; } string extension = 3; }"""),
            googleType("postal_address", """
                    message PostalAddress { int32 revision = 1; string region_code = 2; string language_code = 3;
                      string postal_code = 4; string sorting_code = 5; string administrative_area = 6;
                      string locality = 7; string sublocality = 8; repeated string address_lines = 9;
                      repeated string recipients = 10; string organization = 11; }"""),
            googleType("quaternion", "message Quaternion { double x = 1; double y = 2; double z = 3; double w = 4; }"),
            googleType("timeofday", """
                    message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }"""),
            Map.entry("confluent/type/decimal.proto", """
                    syntax = 'proto3'; package confluent.type;
                    message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }"""));

    private BundledFiles() {}

    /** Returns a file of protobuf-java. It takes precedence over a copy, because its types have JSON forms of their own. */
    static @Nullable FileDescriptor wellKnown(String name) {
        return switch (name) {
            case "google/protobuf/any.proto" -> AnyProto.getDescriptor();
            case "google/protobuf/api.proto" -> ApiProto.getDescriptor();
            case "google/protobuf/descriptor.proto" -> DescriptorProtos.getDescriptor();
            case "google/protobuf/duration.proto" -> DurationProto.getDescriptor();
            case "google/protobuf/empty.proto" -> EmptyProto.getDescriptor();
            case "google/protobuf/field_mask.proto" -> FieldMaskProto.getDescriptor();
            case "google/protobuf/source_context.proto" -> SourceContextProto.getDescriptor();
            case "google/protobuf/struct.proto" -> StructProto.getDescriptor();
            case "google/protobuf/timestamp.proto" -> TimestampProto.getDescriptor();
            case "google/protobuf/type.proto" -> TypeProto.getDescriptor();
            case "google/protobuf/wrappers.proto" -> WrappersProto.getDescriptor();
            default -> null;
        };
    }

    /** Returns the text of a common file, which serves if the schema brings no copy. */
    static @Nullable String common(String name) {
        return COMMON.get(name);
    }

    private static Map.Entry<String, String> googleType(String file, String types) {
        return Map.entry("google/type/" + file + ".proto", GOOGLE_TYPE + types);
    }
}
