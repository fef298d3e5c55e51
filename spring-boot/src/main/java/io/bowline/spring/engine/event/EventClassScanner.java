// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.event;

import io.bowline.message.BowlineEvent;
import java.util.List;
import java.util.Objects;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.type.filter.AnnotationTypeFilter;
import org.springframework.util.ClassUtils;

/** Finds declared events, so that a mistake fails the start and not the first request. */
public final class EventClassScanner extends ClassPathScanningCandidateComponentProvider {
  private EventClassScanner(ApplicationContext context) {
    super(false, context.getEnvironment());
    setResourceLoader(context);
    addIncludeFilter(new AnnotationTypeFilter(BowlineEvent.class, true));
  }

  /** The classes with {@code @BowlineEvent} in the packages in which Boot looks for entities. */
  public static List<Class<?>> findClasses(ApplicationContext context) {
    if (!AutoConfigurationPackages.has(context)) {
      return List.of();
    }
    EventClassScanner scan = new EventClassScanner(context);
    return AutoConfigurationPackages.get(context).stream()
        .flatMap(name -> scan.findCandidateComponents(name).stream())
        .map(found -> Objects.requireNonNull(found.getBeanClassName()))
        .sorted()
        .<Class<?>>map(name -> ClassUtils.resolveClassName(name, context.getClassLoader()))
        .toList();
  }

  /** Unlike Spring's component scan, this one also finds interfaces and abstract classes. */
  @Override
  protected boolean isCandidateComponent(AnnotatedBeanDefinition definition) {
    return !definition.getMetadata().isAnnotation();
  }
}
