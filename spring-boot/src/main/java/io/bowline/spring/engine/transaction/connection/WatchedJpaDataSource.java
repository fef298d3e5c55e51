// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.connection;

import io.bowline.jdbc.engine.sql.runner.ScriptProbe;
import io.bowline.jdbc.engine.sql.watch.ConnectionWatch;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.springframework.core.InfrastructureProxy;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The data source of Hibernate, whose connections have a {@link ConnectionWatch} if they are taken
 * for a writable transaction. For Spring it is the same resource as the pool behind it. Loaded only
 * with JPA. Thread-safe.
 */
public final class WatchedJpaDataSource extends DelegatingDataSource
    implements InfrastructureProxy {
  /** Other providers ignore it, and it leaves the choice of JTA alone. */
  private static final String PROPERTY = "hibernate.connection.datasource";

  /** The properties by which an application gives Hibernate connections of its own choice. */
  private static final Pattern OWN_CONNECTIONS =
      Pattern.compile("(?i)datasource|connection[._]provider(?!_disables)|\\.url$");

  private final LocalContainerEntityManagerFactoryBean factory;
  private final BooleanSupplier mayAppendOrSend;
  private final ScriptProbe probe;

  private WatchedJpaDataSource(
      LocalContainerEntityManagerFactoryBean factory,
      DataSource pool,
      BooleanSupplier mayAppendOrSend) {
    super(pool);
    this.factory = factory;
    this.mayAppendOrSend = mayAppendOrSend;
    this.probe = ScriptProbe.inBackground(pool);
  }

  /** Gives it to a bean that is about to create an entity manager factory; ignores other beans. */
  public static void offerTo(Object bean, BooleanSupplier mayAppendOrSend) {
    if (JpaSessions.HAS_HIBERNATE
        && bean instanceof LocalContainerEntityManagerFactoryBean factory
        && factory.getJpaPropertyMap().keySet().stream().noneMatch(OWN_CONNECTIONS.asPredicate())) {
      DataSource pool = factory.getDataSource();
      if (pool != null) {
        factory
            .getJpaPropertyMap()
            .put(PROPERTY, new WatchedJpaDataSource(factory, pool, mayAppendOrSend));
      }
    }
  }

  /** The factory knows only later whether its persistence unit names another data source. */
  @Override
  public DataSource getTargetDataSource() {
    return Objects.requireNonNullElse(factory.getDataSource(), super.getTargetDataSource());
  }

  @Override
  public Object getWrappedObject() {
    return getTargetDataSource();
  }

  @Override
  public Connection getConnection() throws SQLException {
    DataSource pool = getTargetDataSource();
    boolean needsWatch =
        ConnectionWatcher.beginsWatchedTransaction().orElseGet(() -> isInWritableTransaction(pool));
    Connection connection = pool.getConnection();
    return needsWatch && ConnectionWatcher.canWatch(pool, connection)
        ? ConnectionWatcher.watch(connection, probe).connection()
        : connection;
  }

  /** Hibernate can be set to take its connection only for the first statement. */
  private boolean isInWritableTransaction(DataSource pool) {
    return mayAppendOrSend.getAsBoolean()
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
        && TransactionSynchronizationManager.getResource(pool)
            instanceof JpaConnectionTakeoverGuard;
  }

  @Override
  public String toString() {
    return getTargetDataSource().toString();
  }
}
