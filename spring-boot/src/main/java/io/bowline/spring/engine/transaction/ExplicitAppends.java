// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.spring.TransactionalOutbox;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Finds out whether a service may call {@code append}. Under a JDBC manager that locks the key at
 * once, so published events must do the same, or the two would lock rows and keys in opposite
 * orders. The answer comes from the beans and not from the calls so far, since all replicas must
 * agree on it.
 */
final class ExplicitAppends {
  private static final String PREFIX_OF_STARTER_BEANS = "bowline";

  private ExplicitAppends() {}

  /** Whether a bean of the application injects an outbox. An autowired test is no such bean. */
  static boolean anyBeanInjectsOutbox(ConfigurableListableBeanFactory beans) {
    return Stream.of(TransactionalOutbox.class, JdbcOutbox.class)
        .flatMap(type -> Stream.of(beans.getBeanNamesForType(type)))
        .flatMap(outbox -> Stream.of(beans.getDependentBeans(outbox)))
        .anyMatch(
            name ->
                !name.startsWith(PREFIX_OF_STARTER_BEANS) && beans.containsBeanDefinition(name));
  }
}
