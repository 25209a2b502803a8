package io.tailrace.spring.test.database;

import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.container.ContainerImageMetadata;
import org.springframework.util.ClassUtils;

/** Finds the connection details that Boot has made for a test's container, without starting it. */
final class Containers {
    private Containers() {}

    /** Returns the bean's name. Boot 4 has moved these types, so both packages of the technology are tried. */
    static Optional<String> detailsBean(ConfigurableListableBeanFactory beans, String technology, String simpleName) {
        ClassLoader loader = beans.getBeanClassLoader();
        return Stream.of(technology + ".autoconfigure", "autoconfigure." + technology)
                .map(part -> "org.springframework.boot." + part + "." + simpleName)
                .filter(type -> ClassUtils.isPresent(type, loader))
                .flatMap(type ->
                        Stream.of(beans.getBeanNamesForType(ClassUtils.resolveClassName(type, loader), true, false)))
                .filter(bean -> beans.containsBeanDefinition(bean)
                        && ContainerImageMetadata.isPresent(beans.getBeanDefinition(bean)))
                .findFirst();
    }
}
