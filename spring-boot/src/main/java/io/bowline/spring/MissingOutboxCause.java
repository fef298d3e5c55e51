// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.outbox.OutboxStore;
import java.util.List;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.env.Environment;

/** Explains why a service has no single {@link TransactionalOutbox}. */
final class MissingOutboxCause {
  private MissingOutboxCause() {}

  /** The cause and its cure, as the end of a sentence. */
  static String describe(ListableBeanFactory beans, Environment environment) {
    List<String> outboxes = namesOf(TransactionalOutbox.class, beans);
    if (!outboxes.isEmpty()) {
      return "this service has no single TransactionalOutbox. Mark one of the beans %s as primary"
          .formatted(outboxes);
    }
    if (!isOutboxNameSet(environment)) {
      return "this service has no TransactionalOutbox. Set bowline.outbox.name";
    }
    if (!beans.containsBean(BowlineAutoConfiguration.OUTBOX_CHECK_BEAN_NAME)) {
      return "this service has no TransactionalOutbox: bowline.outbox.name was set only after"
          + " Spring had chosen its beans. With Spring AOT or a native image, set it for the build"
          + " too";
    }
    return ("this service has no TransactionalOutbox: the application's beans %s of type"
            + " OutboxStore replace the starter's outbox. Declare your own outbox with the return"
            + " type JdbcOutbox or MongoOutbox, and a second store with @Bean(defaultCandidate ="
            + " false). Or append to your store directly")
        .formatted(namesOf(OutboxStore.class, beans));
  }

  /** Reads the property as the conditions of the outbox's beans do. */
  private static boolean isOutboxNameSet(Environment environment) {
    return !environment.getProperty("bowline.outbox.name", "false").equalsIgnoreCase("false");
  }

  private static List<String> namesOf(Class<?> type, ListableBeanFactory beans) {
    return List.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type));
  }
}
