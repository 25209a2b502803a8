package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender.OutboxKind;
import java.util.List;

/**
 * Builds the SQL that writes the benchmark's events: about 400 bytes of JSON, one of 10,000 keys, and origin fields.
 * All outboxes get the same data; Tailrace captures 14 columns and EventRouter 12. In every statement, {@code n} is the
 * row's number.
 */
public final class RowSql {

    public static final String PAYLOAD = """
            '{"number":"~' || lpad(n::text, 10, '0') || '~","customer":"customer-' || lpad((n % 5000)::text, 6, '0')
            || '","currency":"EUR","total":' || (n % 90000 + 10000)
            || ',"lines":[{"sku":"sku-' || lpad((n % 700)::text, 6, '0') || '","quantity":2,"price":1299},'
            || '{"sku":"sku-' || lpad((n % 900)::text, 6, '0') || '","quantity":1,"price":4550}],'
            || '"shipTo":{"street":"Long Street 12","postcode":"10115","city":"Somewhere","country":"DE"},'
            || '"note":"please ring twice, the bell is quiet; leave it with the neighbours otherwise"}'""";

    /** Tenant, user, roles, correlation, cause, trace. */
    static final String ORIGIN = """
            'tenant-' || n % 50, 'user-' || n % 1000, 'clerk,approver', 'checkout-' || lpad(n::text, 10, '0'),
            'request-' || lpad(n::text, 10, '0'), '00-' || md5(n::text) || '-' || left(md5((n + 1)::text), 16) || '-01'""";

    static final String ORIGIN_COLUMNS = "tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent";

    static final int KEYS = 10_000;
    static final String KEY = "'order-' || n % " + KEYS;
    static final String NAME = "'sales.order-placed'";

    private static final String EVENT_ROUTER_NAME = "outboxevent";

    /** The columns and primary key from EventRouter's guide, plus the origin columns. */
    static final String EVENT_ROUTER_TABLE = """
            CREATE TABLE outboxevent (
                id             uuid NOT NULL PRIMARY KEY,
                aggregatetype  varchar(255) NOT NULL,
                aggregateid    varchar(255) NOT NULL,
                type           varchar(255) NOT NULL,
                payload        json,
                timestamp      timestamptz NOT NULL DEFAULT clock_timestamp(),
                tenant_id      text,
                user_id        text,
                user_roles     text,
                correlation_id text,
                causation_id   text,
                traceparent    text
            )""";

    private RowSql() {}

    /** Returns the tables of an outbox. */
    static List<String> tables(OutboxKind outbox) {
        return switch (outbox) {
            case TAILRACE -> List.of(outboxTable(), commandTable());
            case EVENT_ROUTER -> List.of(EVENT_ROUTER_NAME);
            case COMMANDS -> CommandSql.TABLE_NAMES;
        };
    }

    /** Returns an INSERT of one event for each {@code n} in {@code numbers}. */
    static String write(OutboxKind outbox, String numbers) {
        return write(outbox, NAME, numbers);
    }

    /** @param name an SQL literal */
    static String write(OutboxKind outbox, String name, String numbers) {
        String into = switch (outbox) {
            case TAILRACE, COMMANDS ->
                outboxTable() + " (event_name, ordering_key, payload, " + ORIGIN_COLUMNS + ") SELECT " + name + ", ";
            case EVENT_ROUTER ->
                EVENT_ROUTER_NAME + " (id, aggregatetype, type, aggregateid, payload, " + ORIGIN_COLUMNS
                        + ") SELECT gen_random_uuid(), 'order', " + name + ", ";
        };
        return "INSERT INTO " + into + KEY + ", (" + PAYLOAD + ")::json, " + ORIGIN + " FROM " + numbers;
    }

    /** Returns an INSERT of commands that are due {@code step} microseconds apart, from epoch microsecond {@code first}. */
    public static String schedule(String numbers, long first, long step) {
        return "INSERT INTO " + commandTable() + " (command_name, ordering_key, payload, run_at, " + ORIGIN_COLUMNS
                + ") SELECT 'send-reminder', " + KEY + ", (" + PAYLOAD + ")::json, timestamptz 'epoch' + (" + first
                + " + n * " + step + ") * interval '1 microsecond', " + ORIGIN + " FROM " + numbers;
    }

    static String outboxTable() {
        return BenchmarkDatabase.tables().qualified(BenchmarkDatabase.tables().outbox());
    }

    private static String commandTable() {
        return BenchmarkDatabase.tables().qualified(BenchmarkDatabase.tables().internalCommand());
    }

    /** Returns a server-side loop that inserts rows {@code from} to {@code to} - 1. */
    public static String fill(OutboxKind outbox, int from, int to, int rowsPerTransaction) {
        return fill(outbox, NAME, from, to, rowsPerTransaction);
    }

    /** @param name an SQL literal */
    static String fill(OutboxKind outbox, String name, int from, int to, int rowsPerTransaction) {
        String write = write(outbox, name, "generate_series(number, number + %d) n".formatted(rowsPerTransaction - 1));
        return inTransactions(from, to, rowsPerTransaction, write);
    }

    /** A block that runs and commits a statement for each {@code number} from {@code from} to below {@code to}, in steps. */
    public static String inTransactions(int from, int to, int step, String statement) {
        return """
                DO $fill$
                BEGIN
                    FOR number IN %d .. %d BY %d LOOP
                        %s;
                        COMMIT;
                    END LOOP;
                END $fill$""".formatted(from, to - 1, step, statement);
    }
}
