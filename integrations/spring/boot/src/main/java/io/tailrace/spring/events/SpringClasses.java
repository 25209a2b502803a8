package io.tailrace.spring.events;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;

/** Tells Spring's own classes from those of an application in a package such as {@code org.springframework.samples}. */
public final class SpringClasses {
    private SpringClasses() {}

    /** The application's packages are those that Boot knows, such as that of its {@code @SpringBootApplication}. */
    public static boolean contain(String className, BeanFactory beans) {
        return className.startsWith("org.springframework.")
                && !(AutoConfigurationPackages.has(beans)
                        && AutoConfigurationPackages.get(beans).stream()
                                .anyMatch(own -> className.startsWith(own + ".")));
    }
}
