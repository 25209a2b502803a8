package io.tailrace.formats.proto;

import static io.tailrace.formats.proto.Protos.PROTO2;
import static io.tailrace.formats.proto.Protos.PROTO3;
import static io.tailrace.formats.proto.Protos.WELL_KNOWN;
import static io.tailrace.formats.proto.Protos.check;
import static io.tailrace.formats.proto.Protos.compile;
import static io.tailrace.formats.proto.Protos.decode;
import static io.tailrace.formats.proto.Protos.encode;
import static io.tailrace.formats.proto.Protos.hex;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.UnknownFieldSet;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.Limits;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProtoConversionTest {

    private static final String TEXT = PROTO3 + WELL_KNOWN + """
            message M {
              optional int32 id = 1; optional string user_name = 2; optional uint64 big = 3; optional float ratio = 4;
              optional bool paid = 5; optional bytes blob = 6; optional State state = 7; M next = 8; Lists lists = 9;
              oneof by { string user = 10; int32 robot = 11; }
              google.protobuf.Timestamp at = 12; google.protobuf.Duration took = 13; google.protobuf.FieldMask mask = 14;
              google.protobuf.Value free = 15; google.protobuf.Int64Value count = 16; google.protobuf.Any any = 17;
            }
            message Lists { repeated int32 sizes = 1; map<int32, string> names = 2; repeated Lists all = 3; int64 n = 4;
              message Inner { bool yes = 1; } }
            enum State { NEW = 0; PAID = 1; }
            """;

    private final Compiled schema;

    ProtoConversionTest() throws InvalidContractException {
        schema = compile(TEXT);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"id": [5]}                                | $.id: expected int32
            {"id": 1, "id": 2}                         | $: expected each field of an object only once
            {"id": 1} trailing                         | $: expected
            {"userName": 4711}                         | $.userName: expected string
            {"userName": "a", "user_name": null}       | $.user_name: expected only one of user_name and userName
            {"userName": "a", "next": {"user_name": "b"}} | $.next.user_name: expected the name userName
            {"user_name": "a", "next": {"userName": "b"}} | $.next.userName: expected the name user_name
            {"idd": 4711}                              | $.idd: expected no such field
            [4711]                                     | $: expected an object
            {"id": 2147483648}                         | $.id: expected int32
            {"id": 4711.5}                             | $.id: expected int32
            {"id": " 4711"}                            | $.id: expected int32
            {"big": -4711}                             | $.big: expected uint64
            {"big": 18446744073709551616}              | $.big: expected uint64
            {"ratio": 16777217}                        | $.ratio: expected a number that a float holds
            {"ratio": 1e60}                            | $.ratio: expected a number that a float holds
            {"paid": "true"}                           | $.paid: expected bool
            {"blob": "4711!"}                          | $.blob: expected bytes in base64
            {"blob": "QR=="}                           | $.blob: expected bytes in base64
            {"state": "paid"}                          | $.state: expected one of NEW, PAID
            {"state": 4711}                            | $.state: expected one of NEW, PAID
            {"user": "4711", "robot": 1}               | $.robot: expected only one field of oneof by
            {"lists": {"sizes": 4711}}                 | $.lists.sizes: expected an array
            {"lists": {"sizes": [1, null]}}            | $.lists.sizes[1]: expected int32
            {"lists": {"all": [null]}}                 | $.lists.all[0]: expected an object
            {"lists": {"names": {"4711": null}}}       | $.lists.names.*: expected string
            {"lists": {"names": {"4711.0": ""}}}       | $.lists.names.*: expected a key of type int32
            {"at": "2026-01-31T12:00:00"}              | $.at: expected a time in RFC 3339
            {"at": "2026-01-31T12:00:00.0000000001Z"}  | $.at: expected a time in RFC 3339
            {"at": "0001-01-01T00:00:00+01:00"}        | $.at: expected a time in RFC 3339
            {"took": "315576000001s"}                  | $.took: expected a duration
            {"mask": "user_name"}                      | $.mask: expected a field mask
            {"free": {"4711": 9007199254740993}}       | $.free.*: expected a number that a double holds
            {"count": {"value": 4711}}                 | $.count: expected int64
            {"any": {"@type": "example.com/Other"}}    | $.any: expected an object whose @type
            {"any": {"@type": "x/shop.M", "id": ""}}   | $.any.id: expected int32
            """)
    void namesPathAndExpectationButNoValue(String json, String violation) {
        assertThat(check(schema, json).violations()).hasSize(1);
        assertThat(check(schema, json).describe()).startsWith(violation).doesNotContain("4711");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"user_name": "", "id": 0, "paid": null}   | {"id":0,"userName":""}
            {"id": "5e2", "state": 1}                  | {"id":500,"state":"PAID"}
            {"big": "18446744073709551615"}            | {"big":18446744073709551615}
            {"ratio": 0.1}                             | {"ratio":0.1}
            {"ratio": "-Infinity"}                     | {"ratio":"-Infinity"}
            {"blob": "-_8"}                            | {"blob":"+/8="}
            {"user": null, "robot": 0}                 | {"robot":0}
            {"lists": {}}                              | {"lists":{"sizes":[],"names":{},"all":[],"n":0}}
            {"at": "1969-12-31T13:00:00.25+01:00"}     | {"at":"1969-12-31T12:00:00.250Z"}
            {"took": "-0.5s", "count": 0}              | {"took":"-0.500s","count":0}
            {"took": "100s", "mask": "a.bC,d"}         | {"took":"100s","mask":"a.bC,d"}
            {"free": null, "count": null, "any": {}}   | {"free":null,"any":{}}
            {"free": {"a": [null, 1.5, {}, []]}}       | {"free":{"a":[null,1.5,{},[]]}}
            {"any": {"id": 1, "@type": "x/shop.M"}}    | {"any":{"@type":"x/shop.M","id":1}}
            {"any": {"@type": "x/google.protobuf.Duration", "value": "0s"}} | {"any":{"@type":"x/google.protobuf.Duration","value":"0s"}}
            """)
    void readsBackTheSameValues(String json, String decoded) {
        assertThat(decode(schema, encode(schema, json))).isEqualTo(decoded);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            00 0801 0802                        | {"id":2}
            00 42020801 42022801                | {"next":{"id":1,"paid":true}}
            00 520161 5801                      | {"robot":1}
            00 3809                             | {"state":9}
            0200 0801                           | {"id":1}
            0202 0801 0a020203                  | {"sizes":[1,2,3],"names":{},"all":[],"n":0}
            0202 1203120161 1203120162 12020801 | {"sizes":[],"names":{"0":"b","1":""},"all":[],"n":0}
            040200 0801                         | {"yes":true}
            """)
    void readsWhatOtherWritersMayWrite(String body, String json) {
        assertThat(decode(schema, hex(body))).isEqualTo(json);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                     | truncated
            00 08                  | truncated
            00 12 ffffffff07 61    | truncated
            00 12 ffffffff0f 61    | truncated
            00 00                  | malformed
            0204                   | name no message
            01                     | name no message
            040202                 | name no message
            feffffff0f 00 00       | name no message
            00 a00601              | shop.M has no field number 100
            00 0a0100              | shop.M.id was written with another type
            00 1201ff              | shop.M.user_name is not UTF-8
            00 6206 108094ebdc03   | Timestamp is not valid
            00 8a01 05 0a03782f79  | neither declares nor imports
            """)
    void saysWhyBodyIsUnreadable(String body, String problem) {
        assertThat(schema.decode(hex(body)).problem()).contains(problem);
    }

    @Test
    void holdsProto2ToRequiredFieldsAndClosedEnums() throws Exception {
        Compiled old = compile(PROTO2 + """
                message M { required int32 order_id = 1; optional E e = 2 [default = B]; }
                enum E { A = 1; B = 2; }""");

        assertThat(check(old, "{\"order_id\": null}").describe()).startsWith("$.orderId: expected a value");
        assertThat(decode(old, encode(old, "{\"order_id\": 0}"))).isEqualTo("{\"orderId\":0}");
        assertThat(old.decode(hex("00")).problem()).contains("required field shop.M.order_id");
        assertThat(old.decode(hex("00 0801 1003")).problem()).contains("its enum lacks");
    }

    @Test
    void writesNothingTooDeepForProtobufsOwnReader() throws Exception {
        Bytes deepest = encode(schema, "{\"free\": " + "{\"a\":".repeat(33) + "1" + "}".repeat(34));

        DynamicMessage read = DynamicMessage.parseFrom(
                Protos.descriptor(TEXT).findMessageTypeByName("M"),
                Arrays.copyOfRange(deepest.array(), 1, deepest.length()));
        assertThat(read.getSerializedSize()).isEqualTo(deepest.length() - 1);
        assertThat(check(schema, "{\"free\": " + "{\"a\":".repeat(34) + "1" + "}".repeat(35))
                        .describe())
                .endsWith("at most 100 nested messages");
    }

    @Test
    void boundsWhatBodyCanBecome() throws Exception {
        ByteString deep = ByteString.EMPTY;
        for (int i = 0; i < 5_000; i++) {
            UnknownFieldSet.Field next =
                    UnknownFieldSet.Field.newBuilder().addLengthDelimited(deep).build();
            deep = UnknownFieldSet.newBuilder().addField(8, next).build().toByteString();
        }
        Bytes nested = Bytes.of(ByteString.copyFrom(new byte[1]).concat(deep).toByteArray());
        Compiled longNames = compile(PROTO3 + "message M { repeated M m = 1; int32 " + "n".repeat(9_000) + " = 2; }");
        Bytes manyZeros = Bytes.of(ByteString.copyFrom(hex("0202 0a 80897a").array())
                .concat(ByteString.copyFrom(new byte[2_000_000]))
                .toByteArray());

        assertThat(schema.decode(nested).problem()).contains("100 levels");
        assertThat(schema.decode(manyZeros).problem()).contains("1000000 fields");
        assertThat(schema.decode(hex("0202" + "1a00".repeat(110_000))).problem())
                .contains(Limits.VALUES + " values");
        assertThat(longNames.decode(hex("00" + "0a00".repeat(1_000))).problem())
                .contains(Limits.PAYLOAD_BYTES + " bytes");
    }
}
