// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.jdbc.engine.sql.runner.CallerTransactionGuard;
import io.bowline.spring.engine.transaction.connection.LocalTransaction;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.jta.JtaTransactionManager;

/** Finds the database in which a method begins a transaction. Loaded only with spring-jdbc. */
record ListenerDatabaseFinder(BeanFactory beans) {
  private static final Logger log = LoggerFactory.getLogger(ListenerDatabaseFinder.class);

  private static final Set<Integer> BEGINNING_PROPAGATIONS =
      Set.of(
          TransactionDefinition.PROPAGATION_REQUIRED,
          TransactionDefinition.PROPAGATION_REQUIRES_NEW,
          TransactionDefinition.PROPAGATION_NESTED);

  /** Empty if the method begins no transaction, or its manager has no data source. */
  Optional<DataSource> findDatabase(ListenerMethod method) {
    ListenerTransactionAttributeReader reader = new ListenerTransactionAttributeReader(beans);
    try {
      TransactionAttribute declared = reader.findAttribute(method);
      if (declared == null || !BEGINNING_PROPAGATIONS.contains(declared.getPropagationBehavior())) {
        return Optional.empty();
      }
      TransactionManager named = reader.resolveTransactionManager(method.beanClass(), declared);
      TransactionManager manager = named == null ? beans.getBean(TransactionManager.class) : named;
      return Optional.ofNullable(
              manager instanceof JtaTransactionManager
                  ? beans.getBean(DataSource.class)
                  : LocalTransaction.findDatabaseOf(manager))
          .map(CallerTransactionGuard::unwrapSpringProxy);
    } catch (RuntimeException unknown) { // the interceptor may read these in a way of its own
      log.debug("The database of the transactions of {} is not known", method, unknown);
      return Optional.empty();
    }
  }
}
