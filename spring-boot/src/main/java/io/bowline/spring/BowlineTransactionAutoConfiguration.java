// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.spring.engine.transaction.append.TransactionTracker;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.transaction.PlatformTransactionManager;

/** What every {@link TransactionalOutbox} needs, also one of a service with several databases. */
@AutoConfiguration
@ConditionalOnClass(PlatformTransactionManager.class)
final class BowlineTransactionAutoConfiguration {

  @Bean
  static TransactionTracker bowlineTransactionEnds(
      Environment environment, ConfigurableListableBeanFactory beans) {
    return new TransactionTracker(
        Binder.get(environment)
            .bind("bowline.outbox.immediate-appends", Boolean.class)
            .orElseGet(() -> false),
        TransactionalOutbox.class,
        () -> BowlineListenerAutoConfiguration.isSenderInjected(beans));
  }
}
