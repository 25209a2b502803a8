package io.tailrace.executor.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Chars;
import org.junit.jupiter.api.Test;

class ForbiddenSqlScannerTest {

    /** Each entry is {@code sql|expected keyword}. */
    private static final List<String> FORBIDDEN = List.of(
            "commit|COMMIT",
            "END|END",
            "abort work|ABORT",
            "begin|BEGIN",
            "set role admin|SET",
            "SELECT 1; SET app.user = 'u1'|SET",
            "set session authorization x|SET",
            "discard all|DISCARD",
            "start  transaction read only|START TRANSACTION",
            "prepare transaction 'x'|PREPARE TRANSACTION",
            "rollback|ROLLBACK",
            "rollback and chain|ROLLBACK",
            "rollback work;|ROLLBACK",
            "-- so\n/* and /* so */ */ ; commit|COMMIT",
            "SELECT 1; COMMIT|COMMIT",
            "SELECT 1;;/**/ commit|COMMIT",
            "SELECT ';'; commit|COMMIT",
            "SELECT 'it''s;'; commit|COMMIT",
            "SELECT '\\'; commit --'|COMMIT",
            "SELECT E'\\\\'; commit --'|COMMIT",
            "SELECT some_e'\\'; commit --'|COMMIT",
            "SELECT \"a;\"\"b\"; commit|COMMIT",
            "SELECT $$;$$; commit|COMMIT",
            "SELECT $a$ $b$ ; $a$; commit|COMMIT",
            "SELECT a$$; commit; SELECT b$$|COMMIT",
            "SELECT $1; commit|COMMIT",
            "SELECT 1 -- ;\n; commit|COMMIT",
            "SELECT 1 /* /* ; */ ; */; commit|COMMIT",
            "SAVEPOINT a; ROLLBACK TO a; ROLLBACK|ROLLBACK",
            "CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT 1; END; END|END",
            "listen orders|LISTEN",
            "select set_config('a', 'b', false)|SET_CONFIG",
            "SELECT pg_catalog.SET_CONFIG /* so */ ('a', 'b', ?)|SET_CONFIG",
            "WITH x AS (SELECT set_config('a', f('x,y', ARRAY[1, 2]), false)) SELECT true|SET_CONFIG",
            "SELECT set_config('a', E'\\', true), ', false)|SET_CONFIG",
            "SELECT set_config('a', set_config('b', 'c', false), true)|SET_CONFIG",
            "SELECT set_config('a', 'b', true); SELECT set_config('a', 'b', not true)|SET_CONFIG",
            "SELECT set_config('a', 'b', true AND false)|SET_CONFIG",
            "SELECT set_config('a', 'b'|SET_CONFIG",
            "{call set_config(?, ?, ?)}|SET_CONFIG",
            "SELECT 1 FROM pg_advisory_lock(7)|PG_ADVISORY_LOCK",
            "SELECT pg_try_advisory_lock_shared (7, 8)|PG_TRY_ADVISORY_LOCK_SHARED");

    private static final List<String> ALLOWED = List.of(
            "",
            ";",
            "SELECT 1",
            "set local role admin",
            "SET CONSTRAINTS ALL DEFERRED",
            "UPDATE t SET a = 1",
            "SELECT commit FROM begin",
            "SELECT '; commit'",
            "SELECT 'it''s; commit'",
            "SELECT E'\\'; commit'",
            "SELECT E'''; commit'",
            "SELECT \"; commit\"",
            "SELECT $$; commit; $$",
            "SELECT $a$ $$; commit; $b$ ; commit $a$",
            "SELECT 1 -- ; commit",
            "SELECT 1 /* ; /* ; */ commit ; commit */",
            "DO $$ BEGIN PERFORM 1; END $$",
            "rollback to a",
            "rollback /* ; */ work to savepoint a",
            "ROLLBACK TRANSACTION TO a; SELECT 1",
            "prepare p as select 1",
            "committed",
            "SELECT set_config('a', 'b', true)",
            "SELECT set_config('a', f(1, false), /* , false */ TRUE )",
            "SELECT set_config(setting_name => 'a', new_value => 'b', is_local => true)",
            "SELECT 'set_config(1, 2, false)', \"set_config\" -- set_config('a', 'b', false)",
            "SELECT set_config FROM t WHERE pg_advisory_lock = 1",
            "SELECT my_set_config('a', 'b', false)",
            "SELECT pg_advisory_xact_lock(7), pg_try_advisory_xact_lock(8), pg_advisory_unlock(9)",
            "SELECT CASE WHEN true THEN 1 END; SELECT 2",
            "CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT CASE 1 WHEN 1 THEN 2 END; SELECT 3; END",
            "SELECT 'open ; commit",
            "SELECT $$ open ; commit",
            "/* open ; commit");

    @Test
    void findsForbiddenStatementsAndCalls() {
        for (String each : FORBIDDEN) {
            int bar = each.indexOf('|');
            assertThat(ForbiddenSqlScanner.findFirst(each.substring(0, bar)))
                    .as(each)
                    .isEqualTo(each.substring(bar + 1));
        }
    }

    @Test
    void ignoresQuotesCommentsAndAllowedStatements() {
        for (String sql : ALLOWED) {
            assertThat(ForbiddenSqlScanner.findFirst(sql)).as(sql).isEmpty();
        }
    }

    @Property
    void handlesArbitraryInput(
            @ForAll @Chars({';', '\'', '"', '$', '/', '*', '-', '\n', '\\', 'e', ' ', '1'}) String sql) {
        assertThat(ForbiddenSqlScanner.findFirst(sql)).isEmpty();
        assertThat(ForbiddenSqlScanner.findFirst(";" + "commit;" + sql)).isEqualTo("COMMIT");
    }

    @Test
    void scansLongSql() {
        String row = "INSERT INTO t VALUES ('a;b', $$c;d$$, \"e\"); ";
        assertThat(ForbiddenSqlScanner.findFirst(row.repeat(20_000) + "commit")).isEqualTo("COMMIT");
    }

    @Test
    void namesTheSettingsThatAStatementChangesForItsTransaction() {
        Map.of(
                        "SET LOCAL role = x; set local \"App\".\"tenant\" to 'a;b'", List.of("role", "app.tenant"),
                        "SET LOCAL schema.name = 'a'; SET LOCAL SCHEMA 'a'", List.of("schema.name", "search_path"),
                        "SELECT a ?? b, ?, set_config(?, '?', true), set_config(/**/'A.b'::text, ?, true)",
                                List.of("?2", "a.b"),
                        "UPDATE t SET local = 'SET LOCAL a = 1' -- ; SET LOCAL b = 1", List.<String>of(),
                        "SET LOCAL TRANSACTION READ ONLY; SELECT set_config(name, '', true) FROM t", List.<String>of())
                .forEach((sql, names) -> assertThat(ForbiddenSqlScanner.findLocalSettings(sql))
                        .as(sql)
                        .isEqualTo(names));
    }
}
