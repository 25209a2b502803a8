package io.tailrace.spring.test.database;

import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.container.ContainerImageMetadata;
import org.springframework.util.ClassUtils;

/** Finds the connection details that Boot has made for a test's container, without starting it. */
final class Containers {
    private Containers() {}

    /** Returns the bean's name. The type is looked up by name, because Boot's module for the technology may be absent. */
    static Optional<String> detailsBean(ConfigurableListableBeanFactory beans, String technology, String simpleName) {
        ClassLoader loader = beans.getBeanClassLoader();
        String type = "org.springframework.boot." + technology + ".autoconfigure." + simpleName;
        if (!ClassUtils.isPresent(type, loader)) {
            return Optional.empty();
        }
        return Stream.of(beans.getBeanNamesForType(ClassUtils.resolveClassName(type, loader), true, false))
                .filter(bean -> beans.containsBeanDefinition(bean)
                        && ContainerImageMetadata.isPresent(beans.getBeanDefinition(bean)))
                .findFirst();
    }
}
