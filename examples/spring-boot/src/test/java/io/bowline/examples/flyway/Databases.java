// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.flyway;

import io.bowline.testkit.servers.Servers;
import java.util.UUID;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Empty databases on the tests' servers. */
public final class Databases {
  private Databases() {}

  /**
   * Returns the address of a new one, for Flyway's vendor {@code postgresql} or {@code mariadb}.
   */
  public static String create(String vendor) {
    String name = "flyway_" + UUID.randomUUID().toString().replace("-", "");
    String server =
        (vendor.equals("postgresql") ? Servers.postgres() : Servers.mariaDb()).address();
    new JdbcTemplate(new DriverManagerDataSource(server)).execute("create database " + name);
    return server.replaceFirst("(:\\d+/)\\w*", "$1" + name);
  }
}
