package io.tailrace.system;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PostgresSessionsRuleTest {

    private static final String CONNECTING = "(java.sql.Driver|org.postgresql.(Driver|ds\\.|xa\\.)).*"
            + "|.*\\.SourceConfig\\.(jdbcUrl|password|sslMode|properties)\\(.*"
            + "|com.zaxxer.*\\.(setJdbcUrl|setDataSourceClassName|addDataSourceProperty)\\(.*";

    /** The demo's application and the set-up of the servers of {@code dev} open no session of a source. */
    @Test
    void onlyThePostgresModuleOpensSessions() {
        noClasses()
                .that()
                .haveNameNotMatching("io.tailrace.cli.(demo\\..*|dev.DevConfig)")
                .should()
                .accessTargetWhere(DescribedPredicate.<JavaAccess<?>>describe(
                        "it connects or reads credentials",
                        access -> access.getTarget().getFullName().matches(CONNECTING)))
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
