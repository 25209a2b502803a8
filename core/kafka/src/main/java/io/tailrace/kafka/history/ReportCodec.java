package io.tailrace.kafka.history;

import io.tailrace.contract.history.Incident;
import io.tailrace.contract.history.OutcomeCounts;
import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.history.Subject;
import io.tailrace.contract.history.Times;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.kafka.store.UnusableStateException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The stored form of a {@link Report}. A later release may append fields and add kinds of incident in this version. */
public final class ReportCodec {

    private static final int VERSION = 1;

    private ReportCodec() {}

    public static byte[] encode(Report report) {
        Reporter reporter = report.reporter();
        ByteWriter out = new ByteWriter(256)
                .writeByte(VERSION)
                .writeLong(reporter.id().getMostSignificantBits())
                .writeLong(reporter.id().getLeastSignificantBits())
                .writeString(reporter.part())
                .writeString(reporter.source())
                .writeString(reporter.host())
                .writeVarlong(report.sequence())
                .writeVarlong(report.from().toEpochMilli())
                .writeVarlong(report.to().toEpochMilli());
        out.writeVarlong(report.tallies().size());
        report.tallies().forEach((subject, tally) -> {
            write(out, subject);
            out.writeVarlong(tally.rows()).writeVarlong(tally.failed()).writeVarlong(tally.dead());
            write(out, tally.lateness());
            write(out, tally.duration());
        });
        out.writeVarlong(report.incidents().size());
        for (Incident incident : report.incidents()) {
            out.writeString(incident.cause().kind().name());
            write(out, incident.cause().subject());
            out.writeString(incident.cause().detail())
                    .writeVarlong(incident.since().toEpochMilli())
                    .writeVarlong(incident.until().toEpochMilli());
        }
        return out.writeVarlong(reporter.protocol()).toBytes().array();
    }

    /** Returns empty for a record that is no report, or has a newer version. */
    public static Optional<Report> decode(byte @Nullable [] value) {
        if (value == null) {
            return Optional.empty();
        }
        try {
            ByteReader in = new ByteReader(Bytes.of(value), () -> "not a report").readVersion(VERSION, "a report");
            UUID id = new UUID(in.readLong(), in.readLong());
            String part = in.readString();
            String source = in.readString();
            String host = in.readString();
            long sequence = in.readVarlong();
            Instant from = readInstant(in);
            Instant to = readInstant(in);
            Map<Subject, OutcomeCounts> tallies = readTallies(in);
            List<Incident> incidents = readIncidents(in);
            int protocol = in.isAtEnd() ? Reporter.UNANNOUNCED : in.readVarint();
            return Optional.of(
                    new Report(new Reporter(id, part, source, host, protocol), sequence, from, to, tallies, incidents));
        } catch (UnusableStateException | ArithmeticException unreadable) {
            return Optional.empty();
        }
    }

    private static void write(ByteWriter out, Subject subject) {
        out.writeString(subject.channel()).writeString(subject.name());
    }

    private static void write(ByteWriter out, Times times) {
        out.writeVarlong(times.count())
                .writeVarlong(Math.round(times.sumMicros()))
                .writeVarlong(times.maxMicros());
    }

    private static Map<Subject, OutcomeCounts> readTallies(ByteReader in) {
        Map<Subject, OutcomeCounts> tallies = new HashMap<>();
        for (int left = in.readVarint(); left > 0; left--) {
            tallies.put(
                    readSubject(in),
                    new OutcomeCounts(
                            in.readVarlong(), in.readVarlong(), in.readVarlong(), readTimes(in), readTimes(in)));
        }
        return tallies;
    }

    private static List<Incident> readIncidents(ByteReader in) {
        List<Incident> incidents = new ArrayList<>();
        for (int left = in.readVarint(); left > 0; left--) {
            String kindName = in.readString();
            Subject subject = readSubject(in);
            String detail = in.readString();
            Instant since = readInstant(in);
            Instant until = readInstant(in);
            for (Incident.Kind kind : Incident.Kind.values()) {
                if (kind.name().equals(kindName)) {
                    incidents.add(new Incident(new Incident.Cause(kind, subject, detail), since, until));
                }
            }
        }
        return incidents;
    }

    private static Subject readSubject(ByteReader in) {
        return new Subject(in.readString(), in.readString());
    }

    private static Times readTimes(ByteReader in) {
        return new Times(in.readVarlong(), (double) in.readVarlong(), in.readVarlong());
    }

    private static Instant readInstant(ByteReader in) {
        return Instant.ofEpochMilli(in.readVarlong());
    }
}
