// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import java.lang.reflect.AnnotatedElement;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.core.env.Environment;

/**
 * Refuses a listener with an inbox that chooses its database by an annotation. The inbox has its
 * connection before that takes effect, so the listener would change the primary database.
 */
final class DataSourceAnnotationCheck {
  private static final String DYNAMIC_DATASOURCE_ANNOTATION =
      "com.baomidou.dynamic.datasource.annotation.DS";

  private DataSourceAnnotationCheck() {}

  static void requirePrimaryDatabase(ListenerMethod method, Environment environment) {
    String primary = environment.getProperty("spring.datasource.dynamic.primary", "master");
    String chosen = findAnnotatedDatabase(method).orElse(primary);
    if (!chosen.isEmpty() && !chosen.equals(primary)) {
      throw method.declarationError(
          "it has an inbox, whose transaction begins before @DS(\"%s\") takes effect, so its changes would go to the database %s. Remove @DS, and choose the database with BowlineDatabases.routeInboxes, or remove the inbox"
              .formatted(chosen, primary));
    }
  }

  static void requireNoDataSourceAnnotation(ListenerMethod method) {
    if (findAnnotatedDatabase(method).isPresent()) {
      throw method.declarationError(
          "it has an inbox, whose database BowlineDatabases.routeInboxes chooses, so its @DS would"
              + " be ignored. Remove @DS");
    }
  }

  private static Optional<String> findAnnotatedDatabase(ListenerMethod method) {
    return Stream.<AnnotatedElement>of(method.declaredMethod(), method.beanClass())
        .map(element ->
            MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY)
                .get(DYNAMIC_DATASOURCE_ANNOTATION))
        .filter(MergedAnnotation::isPresent)
        .map(annotation -> annotation.getString("value"))
        .findFirst();
  }
}
