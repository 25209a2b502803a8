package io.tailrace.formats.proto;

import static io.tailrace.formats.proto.Protos.decode;
import static io.tailrace.formats.proto.Protos.encode;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TypeRegistry;
import com.google.protobuf.util.JsonFormat;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.StrictJson;
import java.nio.charset.StandardCharsets;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/** Compares both walks with protobuf-java, on generated schemas and messages. */
class ProtoRoundTripTest {

    private static final ByteString SECOND_MESSAGE = ByteString.copyFrom(new byte[] {2, 2});
    private static final TypeRegistry PACKED =
            TypeRegistry.newBuilder().add(Duration.getDescriptor()).build();

    @Property(tries = 300, shrinking = ShrinkingMode.OFF)
    void agreesWithTheLibraryInBothDirections(@ForAll long seed) throws Exception {
        RandomProto random = new RandomProto(seed);
        String text = random.schema();
        Compiled schema = Protos.compile(text);
        Descriptor type = Protos.descriptor(text).findMessageTypeByName("OrderPlaced");
        Message message = DynamicMessage.parseFrom(type, random.message(type, 0).toByteString());
        JsonFormat.Printer printer = JsonFormat.printer().usingTypeRegistry(PACKED);

        Bytes body = encode(schema, printer.print(message));
        assertThat(parse(type, body)).as(text).isEqualTo(message);
        assertThat(body.array()).as(text).isEqualTo(framed(message).array());
        assertThat(encode(schema, printer.preservingProtoFieldNames().print(message)))
                .isEqualTo(body);

        String json = decode(schema, framed(message));
        DynamicMessage.Builder read = DynamicMessage.newBuilder(type);
        JsonFormat.parser().usingTypeRegistry(PACKED).merge(json, read);
        assertThat(DynamicMessage.parseFrom(type, read.build().toByteString()))
                .as(text)
                .isEqualTo(message);
        assertThat(encode(schema, json)).isEqualTo(body);
        assertThat(decode(schema, body)).isEqualTo(json);
    }

    @Property(tries = 150, shrinking = ShrinkingMode.OFF)
    void readsDamagedBodyAsValidJsonOrNotAtAll(@ForAll long seed) throws Exception {
        RandomProto random = new RandomProto(seed);
        String text = random.schema();
        Compiled schema = Protos.compile(text);
        Bytes body = framed(random.message(Protos.descriptor(text).findMessageTypeByName("OrderPlaced"), 0));

        for (int i = 0; i < 30; i++) {
            Decoded decoded = schema.decode(Bytes.of(random.damage(body.array())));
            if (decoded.json() == null) {
                assertThat(decoded.problem()).isNotEmpty();
            } else {
                StrictJson.parse(decoded.json());
            }
        }
    }

    @Property(tries = 300, shrinking = ShrinkingMode.OFF)
    void loadsDamagedTextOrNamesTheFile(@ForAll long seed) {
        RandomProto random = new RandomProto(seed);
        byte[] damaged = random.damage(Bytes.utf8(random.schema()).array());
        try {
            Protos.compile(new String(damaged, StandardCharsets.ISO_8859_1));
        } catch (InvalidContractException e) {
            assertThat(e).hasMessageStartingWith(Protos.ROOT + ": ");
        }
    }

    private static Bytes framed(Message message) {
        return Bytes.of(SECOND_MESSAGE.concat(message.toByteString()).toByteArray());
    }

    private static Message parse(Descriptor type, Bytes body) throws InvalidProtocolBufferException {
        ByteString bytes = ByteString.copyFrom(body.array());
        assertThat(bytes.startsWith(SECOND_MESSAGE)).isTrue();
        return DynamicMessage.parseFrom(type, bytes.substring(SECOND_MESSAGE.size()));
    }
}
