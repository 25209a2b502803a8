package io.tailrace.system.repository;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Test;

/** A fault in the code that mends or traces rows must not hide itself from the check of its results. */
class VerifyIndependenceTest {

    private static final String VERIFY = "io.tailrace.operations.verify";

    @Test
    void verificationUsesNoOtherOperation() {
        noClasses()
                .should()
                .dependOnClassesThat(
                        resideInAPackage("io.tailrace.operations.*..").and(not(resideInAPackage(VERIFY))))
                .check(new ClassFileImporter().importPackages(VERIFY));
    }
}
