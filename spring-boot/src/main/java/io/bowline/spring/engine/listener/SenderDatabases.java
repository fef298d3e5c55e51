// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.sql.DataSource;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.jdbc.DataSourceBuilder;

/** The databases that {@code bowline.inbox.senders} names, in the order of their names. */
public final class SenderDatabases implements AutoCloseable {
  private static final String HIKARI_POOL = "com.zaxxer.hikari.HikariDataSource";

  private final List<DataSource> all = new ArrayList<>();
  private final List<DataSource> owned = new ArrayList<>();

  /**
   * Finds the beans, and creates a pool for each address, without connecting.
   *
   * @throws IllegalStateException if a value is neither
   */
  public SenderDatabases(Map<String, String> addressesOrBeans, BeanFactory beans) {
    new TreeMap<>(addressesOrBeans)
        .forEach((name, value) -> all.add(open(name, value.strip(), beans)));
  }

  private DataSource open(String name, String value, BeanFactory beans) {
    if (value.startsWith("jdbc:")) {
      return createPool(value);
    }
    if (!beans.containsBean(value) || !beans.isTypeMatch(value, DataSource.class)) {
      // The value is not shown, since it may be an address with a password.
      throw new IllegalStateException(
          "bowline.inbox.senders.%s is neither the name of a DataSource bean nor an address that begins with jdbc:. Write it like jdbc:postgresql://host/database?user=reader&password=secret"
              .formatted(name));
    }
    return beans.getBean(value, DataSource.class);
  }

  /** The pool holds no connection between two checks. */
  private DataSource createPool(String address) {
    DataSource pool = DataSourceBuilder.create().url(address).build();
    if (pool.getClass().getName().equals(HIKARI_POOL)) {
      PropertyAccessorFactory.forBeanPropertyAccess(pool)
          .setPropertyValues(
              Map.of(
                  "maximumPoolSize",
                  2,
                  "minimumIdle",
                  0,
                  "idleTimeout",
                  60_000,
                  "connectionTimeout",
                  10_000));
    }
    owned.add(pool);
    return pool;
  }

  List<DataSource> all() {
    return List.copyOf(all);
  }

  @Override
  public void close() throws IOException {
    for (DataSource pool : owned) {
      if (pool instanceof Closeable closeable) {
        closeable.close();
      }
    }
  }
}
