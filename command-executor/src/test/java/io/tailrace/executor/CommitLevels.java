package io.tailrace.executor;

import io.tailrace.postgres.Sql;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** Records the {@code synchronous_commit} of each transaction that writes to one of Tailrace's tables. */
public final class CommitLevels {

    /** A deferred trigger runs within COMMIT, and so sees the level that counts. */
    private static final String RECORD = """
            CREATE TABLE commit_level (level text);
            CREATE FUNCTION record_level() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                INSERT INTO public.commit_level VALUES (current_setting('synchronous_commit'));
                RETURN NULL;
            END $$;
            DO $$ DECLARE name text; BEGIN
                FOR name IN SELECT tablename FROM pg_tables WHERE schemaname = 'tailrace' LOOP
                    EXECUTE format('CREATE CONSTRAINT TRIGGER record_level AFTER INSERT OR UPDATE OR DELETE ON tailrace.%I'
                        ' INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION record_level()', name);
                END LOOP;
            END $$""";

    private CommitLevels() {}

    public static void record(Stack stack) throws SQLException {
        stack.execute(RECORD);
    }

    /** The distinct levels so far. */
    public static List<String> recorded(Stack stack) throws SQLException {
        try (Connection connection = stack.connect()) {
            return Sql.list(connection, "SELECT DISTINCT level FROM commit_level", row -> row.getString(1));
        }
    }
}
