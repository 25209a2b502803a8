package io.tailrace.system.repository;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class PostgresSessionsRuleTest {

    private static final Pattern CONNECTION_METHODS =
            Pattern.compile("(java.sql.Driver|org.postgresql.(Driver|ds\\.|xa\\.)).*"
                    + "|.*\\.SourceConfig\\.(jdbcUrl|password|sslMode|properties)\\(.*"
                    + "|com.zaxxer.*\\.(setJdbcUrl|setDataSourceClassName|addDataSourceProperty)\\(.*");

    /** The demo, the server setup of {@code dev} and the test database are exempt: they open no session of a configured source. */
    @Test
    void onlyThePostgresModuleOpensSessions() {
        noClasses()
                .that()
                .resideInAPackage("io.tailrace.[client|schema|engine|router|executor|operations|testing|cli]..")
                .and()
                .haveNameNotMatching("io.tailrace.(cli.demo\\..*|cli.dev.DevConfig|testing.postgres.TestDatabase)")
                .should()
                .accessTargetWhere(DescribedPredicate.<JavaAccess<?>>describe(
                        "the target opens a connection or reads credentials",
                        access -> CONNECTION_METHODS
                                .matcher(access.getTarget().getFullName())
                                .matches()))
                .check(ProductClasses.ALL);
    }
}
