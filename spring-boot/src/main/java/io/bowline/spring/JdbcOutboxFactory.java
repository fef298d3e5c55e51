// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.MessageInterceptor;
import io.bowline.spring.engine.lifecycle.RequiredTablesCheck;
import io.bowline.spring.engine.transaction.KeySequenceProperties;
import io.bowline.spring.engine.transaction.OutboxProperties;
import io.bowline.spring.engine.transaction.connection.JtaDataSourceSupport;
import io.bowline.spring.engine.transaction.inbox.PlatformTransactionRunner;
import io.micrometer.observation.ObservationRegistry;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Creates outboxes in SQL databases with the settings of the service.
 *
 * @param database the data source of the application's transactions, which may route
 * @param outboxName the name of the outboxes
 * @param source the name of the service as a sender
 */
record JdbcOutboxFactory(
    DataSource database,
    String outboxName,
    String source,
    BowlineProperties.Outbox settings,
    BeanFactory beans) {
  /** The tables without which the outbox cannot work. */
  List<String> requiredTables() {
    List<String> tables =
        new ArrayList<>(
            beans.getBean(OutboxProperties.class).keepsSent()
                ? RequiredTablesCheck.RELAY_TABLES
                : List.of(RequiredTablesCheck.OUTBOX_TABLE));
    if (settings.scheduling()) {
      tables.add("bowline_outbox_scheduled");
    }
    return tables;
  }

  JdbcOutbox createOutbox(
      DataSource pool, String keySequenceSource, PlatformTransactionManager transactions) {
    JdbcOutbox outbox =
        JdbcOutbox.in(JtaDataSourceSupport.outsideTransactions(transactions, pool), outboxName)
            .lockTimeout(settings.lockTimeout())
            .transactions(PlatformTransactionRunner.ofOutbox(transactions, database))
            .observations(
                beans
                    .getBeanProvider(ObservationRegistry.class)
                    .getIfUnique(() -> ObservationRegistry.NOOP));
    for (MessageInterceptor interceptor :
        beans.getBeanProvider(MessageInterceptor.class).orderedStream().toList()) {
      outbox = outbox.intercept(interceptor);
    }
    outbox =
        beans
            .getBean(OutboxProperties.class)
            .applyTo(settings.scheduling() ? outbox.scheduling() : outbox);
    return beans.getBean(KeySequenceProperties.class).applyTo(outbox, keySequenceSource);
  }
}
