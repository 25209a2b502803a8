package io.tailrace.testing;

import io.tailrace.client.RowType;
import io.tailrace.contract.name.RowName;
import io.tailrace.executor.handler.PayloadCodec;
import java.util.AbstractList;
import java.util.OptionalInt;
import java.util.function.Function;

/**
 * An immutable list of the payloads of one type, with the assertions of {@link Found}.
 *
 * @param <T> the payload type
 * @param <R> the row type
 */
public final class FoundPayloads<T, R extends Named> extends AbstractList<T> {

    private final Found<R> rows;
    private final Function<R, T> reader;

    private FoundPayloads(Found<R> rows, Function<R, T> reader) {
        this.rows = rows;
        this.reader = reader;
    }

    static <T> FoundPayloads<T, PublishedEvent> ofEvents(Found<PublishedEvent> all, Class<T> type, PayloadCodec codec) {
        RowType wanted = RowType.ofEvent(type);
        return new FoundPayloads<>(
                all.filter("of type " + type.getSimpleName(), row -> matches(wanted, row.name(), row.version())),
                row -> row.payloadAs(type, codec));
    }

    static <T> FoundPayloads<T, ScheduledCommand> ofCommands(
            Found<ScheduledCommand> all, Class<T> type, PayloadCodec codec) {
        RowType wanted = RowType.ofCommand(type);
        return new FoundPayloads<>(
                all.filter("of type " + type.getSimpleName(), row -> matches(wanted, row.name(), OptionalInt.empty())),
                row -> row.payloadAs(type, codec));
    }

    /** Every valid event name is also a valid command name. */
    private static boolean matches(RowType type, String rowName, OptionalInt version) {
        return RowName.command(rowName)
                .name()
                .filter(name -> name.unversioned().equals(type.name())
                        && name.version(version).equals(OptionalInt.of(type.version())))
                .isPresent();
    }

    /**
     * Returns the only payload.
     *
     * @throws AssertionError unless there is exactly one
     */
    public T only() {
        return reader.apply(rows.only());
    }

    /** Asserts that the list is empty. */
    public void none() {
        rows.none();
    }

    /** Returns the payloads' rows, which have the key, the origin and the due time. */
    public Found<R> rows() {
        return rows;
    }

    @Override
    public T get(int index) {
        return reader.apply(rows.get(index));
    }

    @Override
    public int size() {
        return rows.size();
    }
}
