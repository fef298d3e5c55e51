// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.plain;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.frameworks.Surroundings;

final class Pool {
  private Pool() {}

  static HikariDataSource open(Surroundings surroundings) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(surroundings.database());
    return pool;
  }
}
