// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.tenants;

import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.retrystore.RetryStore;
import io.bowline.spring.BowlineDatabases;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** The routing data source of a service with a database for each tenant. */
public final class TenantRouting extends AbstractRoutingDataSource {
  private static final ThreadLocal<@Nullable String> TENANT = new ThreadLocal<>();

  private final Map<Object, Object> pools = new ConcurrentHashMap<>();

  public TenantRouting(DataSource fallback) {
    setDefaultTargetDataSource(fallback);
    setTargetDataSources(pools);
    initialize();
  }

  /** Synchronized with the lookups, since Spring's class is not safe against concurrent changes. */
  public synchronized void addTenant(String name, DataSource pool) {
    pools.put(name, pool);
    initialize();
  }

  public synchronized void removeTenant(String name) {
    pools.remove(name);
    initialize();
  }

  @Override
  protected synchronized DataSource determineTargetDataSource() {
    return super.determineTargetDataSource();
  }

  @Override
  protected @Nullable Object determineCurrentLookupKey() {
    return TENANT.get();
  }

  public static void runAs(String tenant, Runnable work) {
    TENANT.set(tenant);
    try {
      work.run();
    } finally {
      TENANT.remove();
    }
  }

  public BowlineDatabases toDatabases() {
    return BowlineDatabases.of(this)
        .routeInboxes(message -> message.headers().get("tenant"), TENANT::set, TENANT::remove);
  }

  /** Creates a retry store, with its tables, in the database that belongs to no tenant. */
  public RetryStore createRetryStore() {
    DataSource common = Objects.requireNonNull(getResolvedDefaultDataSource());
    JdbcSchema.of(common).create();
    return JdbcRetryStore.in(common);
  }
}
