package io.tailrace.system.repository;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.util.Collection;
import java.util.Set;

/** Finds Jackson types in the supertypes of a class, and in its public and protected members. */
final class JacksonSignatures extends ArchCondition<JavaClass> {

    private static final Set<String> ALLOWED = Set.of(
            "Jackson2Codec.<init>",
            "Jackson3Codec.<init>",
            // Released in 0.1.0.
            "Upcaster.of",
            "Upcaster.ofEvent",
            "Upcaster.upcast",
            // Implements the released method, so that applications need not.
            "MapUpcaster.upcast");

    JacksonSignatures() {
        super("have no Jackson type in a signature");
    }

    @Override
    public void check(JavaClass type, ConditionEvents events) {
        report(type.getName(), type.getAllClassesSelfIsAssignableTo(), events);
        type.getInterfaces().forEach(parent -> report(type.getName(), parent.getAllInvolvedRawTypes(), events));
        type.getSuperclass().ifPresent(parent -> report(type.getName(), parent.getAllInvolvedRawTypes(), events));
        for (JavaMember member : type.getMembers()) {
            boolean visible = member.getModifiers().contains(JavaModifier.PUBLIC)
                    || member.getModifiers().contains(JavaModifier.PROTECTED);
            if (visible && !ALLOWED.contains(type.getSimpleName() + "." + member.getName())) {
                report(member.getFullName(), member.getAllInvolvedRawTypes(), events);
                if (member instanceof JavaCodeUnit code) {
                    report(member.getFullName(), code.getExceptionTypes(), events);
                }
            }
        }
    }

    private static void report(String owner, Collection<JavaClass> types, ConditionEvents events) {
        types.stream()
                .map(JavaClass::getName)
                .filter(name -> name.startsWith("com.fasterxml.jackson.") || name.startsWith("tools.jackson."))
                .forEach(name -> events.add(SimpleConditionEvent.violated(owner, owner + " exposes " + name)));
    }
}
