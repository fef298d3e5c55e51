// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.jdbc.engine.sql.runner.CallerTransactionGuard;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.util.ClassUtils;

/**
 * A connection pool whose size Spring Boot can read.
 *
 * @param database the data source on which transactions run
 * @param size the most connections
 */
public record ConnectionPool(DataSource database, int size) {
  /** Spring Boot 4 has this class in a module that a service need not have. */
  private static final String METADATA_PROVIDER_CLASS =
      "org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider";

  /**
   * Reads the size of a pool; empty if Boot cannot.
   *
   * @param pool the database itself, or one of the pools to which it routes
   */
  public static Optional<ConnectionPool> find(
      DataSource database, DataSource pool, BeanFactory beans) {
    if (!ClassUtils.isPresent(METADATA_PROVIDER_CLASS, ConnectionPool.class.getClassLoader())) {
      return Optional.empty();
    }
    return PoolSizeReader.findPoolSize(pool, beans)
        .map(size -> new ConnectionPool(CallerTransactionGuard.unwrapSpringProxy(database), size));
  }

  /** This class is loaded only if Boot has its classes for pool metadata. */
  private static final class PoolSizeReader {
    static Optional<Integer> findPoolSize(DataSource pool, BeanFactory beans) {
      return beans.getBeanProvider(DataSourcePoolMetadataProvider.class).stream()
          .map(provider -> provider.getDataSourcePoolMetadata(pool))
          .filter(Objects::nonNull)
          .map(DataSourcePoolMetadata::getMax)
          .filter(most -> most != null && most > 0)
          .findFirst();
    }
  }
}
