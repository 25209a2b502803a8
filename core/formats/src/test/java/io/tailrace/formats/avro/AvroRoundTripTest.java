package io.tailrace.formats.avro;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.avro.RandomAvro.Shape;
import io.tailrace.formats.avro.RandomAvro.Value;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.StrictJson;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.jspecify.annotations.Nullable;

/** Compares both directions with Avro's own reader and writer, on random schemas and values. */
class AvroRoundTripTest {

    private static final int DEPTH = 4;

    @Property(tries = 300, shrinking = ShrinkingMode.OFF)
    void avroReadsWhatIsEncodedWithTheRegisteredSchema(@ForAll Random random) throws Exception {
        Shape shape = new RandomAvro(random.nextLong()).record(DEPTH);
        Value value = shape.values().get();
        Compiled compiled = compile(shape.schema().toString(), "event");
        Bytes json = Bytes.utf8(value.json().toString());

        Checked checked = compiled.check(StrictJson.parse(json), json);

        assertThat(checked.violations()).as("%s", shape.schema()).isEmpty();
        byte[] body = Objects.requireNonNull(checked.body()).array();
        byte[] expected = write(shape.schema(), value.datum(), false);
        Schema registered = new Schema.Parser().parse(compiled.source().text());
        assertThat(read(registered, body))
                .as("%s", shape.schema())
                .hasToString(read(shape.schema(), expected).toString());
        assertThat(body).isEqualTo(expected);
        assertThat(compile(compiled.source().text(), "").fingerprint()).isEqualTo(compiled.fingerprint());
    }

    @Property(tries = 300, shrinking = ShrinkingMode.OFF)
    void whatAvroWritesIsDecodedToTheSameJson(@ForAll Random random, @ForAll boolean inBlocks) throws Exception {
        Shape shape = new RandomAvro(random.nextLong()).record(DEPTH);
        Value value = shape.values().get();

        Decoded decoded =
                compile(shape.schema().toString(), "").decode(Bytes.of(write(shape.schema(), value.datum(), inBlocks)));

        assertThat(decoded.problem()).isEmpty();
        JsonNode json = StrictJson.parse(Objects.requireNonNull(decoded.json()));
        assertThat(json.equals(AvroRoundTripTest::compare, value.json()))
                .as("%s equals %s", json, value.json())
                .isTrue();
    }

    @Property(tries = 100, shrinking = ShrinkingMode.OFF)
    void aDamagedBodyIsUnreadableOrGivesValidJson(@ForAll Random random) throws Exception {
        Shape shape = new RandomAvro(random.nextLong()).record(DEPTH);
        Compiled compiled = compile(shape.schema().toString(), "");
        byte[] body = write(shape.schema(), shape.values().get().datum(), false);

        for (int tries = Math.min(body.length, 30); tries > 0; tries--) {
            int position = random.nextInt(body.length);
            assertThat(compiled.decode(Bytes.of(Arrays.copyOf(body, position))).problem())
                    .isEqualTo("the Avro value ends too early");

            byte[] damaged = body.clone();
            damaged[position] = (byte) random.nextInt();
            Bytes json = compiled.decode(Bytes.of(damaged)).json();
            if (json != null) {
                assertThat(StrictJson.parse(json).size())
                        .isEqualTo(shape.schema().getFields().size());
            }
        }
    }

    private static int compare(JsonNode one, JsonNode other) {
        if (one.isNumber() && other.isNumber()) {
            return one.decimalValue().compareTo(other.decimalValue());
        }
        return one.equals(other) ? 0 : 1;
    }

    private static Compiled compile(String schema, String event) throws Exception {
        return new AvroFormat().compile(Avsc.FILE, Map.of(Avsc.FILE, schema), event);
    }

    private static Object read(Schema schema, byte[] body) throws IOException {
        BinaryDecoder decoder = DecoderFactory.get().binaryDecoder(body, null);
        Object datum = new GenericDatumReader<>(schema).read(null, decoder);
        assertThat(decoder.isEnd()).isTrue();
        return datum;
    }

    /** @param inBlocks whether arrays and maps are split into blocks that state their size */
    private static byte[] write(Schema schema, @Nullable Object datum, boolean inBlocks) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        EncoderFactory factory = new EncoderFactory().configureBlockSize(64);
        Encoder encoder = inBlocks ? factory.blockingBinaryEncoder(out, null) : factory.binaryEncoder(out, null);
        new GenericDatumWriter<>(schema).write(datum, encoder);
        encoder.flush();
        return out.toByteArray();
    }
}
