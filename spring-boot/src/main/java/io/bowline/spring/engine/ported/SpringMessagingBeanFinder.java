// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/** Finds beans of Spring Kafka and Spring AMQP, whose classes may be missing. */
record SpringMessagingBeanFinder(ConfigurableListableBeanFactory beans) {
  /** A class by its name below {@code org.springframework}. */
  Optional<Class<?>> findClass(String relativeClassName) {
    String whole = "org.springframework." + relativeClassName;
    ClassLoader classes = beans.getBeanClassLoader();
    return ClassUtils.isPresent(whole, classes)
        ? Optional.of(ClassUtils.resolveClassName(whole, classes))
        : Optional.empty();
  }

  /** The only or primary bean of a type, which is the one that Boot would use. */
  Optional<Object> findUniqueBean(String type) {
    return findClass(type).map(found -> beans.getBeanProvider(found).getIfUnique());
  }

  /** The names of the beans of a type that the application declares, and not Spring. */
  List<String> applicationBeanNames(String type) {
    return findClass(type).stream()
        .flatMap(found -> Stream.of(beans.getBeanNamesForType(found, true, false)))
        .filter(name -> !isDeclaredBySpring(name))
        .toList();
  }

  private boolean isDeclaredBySpring(String name) {
    return beans.containsBeanDefinition(name)
        && beans.getBeanDefinition(name) instanceof AnnotatedBeanDefinition definition
        && definition.getMetadata().getClassName().startsWith("org.springframework.");
  }
}
