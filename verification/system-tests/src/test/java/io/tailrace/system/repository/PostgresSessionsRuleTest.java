package io.tailrace.system.repository;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PostgresSessionsRuleTest {

    private static final String CONNECTION_METHODS = "(java.sql.Driver|org.postgresql.(Driver|ds\\.|xa\\.)).*"
            + "|.*\\.SourceConfig\\.(jdbcUrl|password|sslMode|properties)\\(.*"
            + "|com.zaxxer.*\\.(setJdbcUrl|setDataSourceClassName|addDataSourceProperty)\\(.*";

    /** The demo, the server setup of {@code dev} and the test database are exempt: they open no session of a configured source. */
    @Test
    void onlyThePostgresModuleOpensSessions() {
        noClasses()
                .that()
                .haveNameNotMatching("io.tailrace.(cli.demo\\..*|cli.dev.DevConfig|testing.postgres.TestDatabase)")
                .should()
                .accessTargetWhere(DescribedPredicate.<JavaAccess<?>>describe(
                        "the target opens a connection or reads credentials",
                        access -> access.getTarget().getFullName().matches(CONNECTION_METHODS)))
                .check(new ClassFileImporter()
                        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                        .importPackages(Stream.of(
                                        "client",
                                        "schema",
                                        "engine",
                                        "router",
                                        "executor",
                                        "operations",
                                        "testing",
                                        "cli")
                                .map(module -> "io.tailrace." + module)
                                .toList()));
    }
}
