// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.support;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.UUID;
import org.h2.tools.Server;
import org.jspecify.annotations.Nullable;

/**
 * The database of a service: a given one, or a new H2 in the memory of this process, which serves
 * others on 127.0.0.1. So it survives when a service is killed, like a database server; an H2 that
 * is killed with its process may keep half of a transaction.
 */
public final class BeanDatabase implements AutoCloseable {
  /**
   * H2 parses its statements again whenever an append has to set the lock timeout, or more than 8
   * different ones are in use.
   */
  private static final String H2_SETTINGS = ";LOCK_TIMEOUT=20000;QUERY_CACHE_SIZE=64";

  private final String url;
  private final @Nullable EmbeddedH2 embeddedH2;

  /**
   * A database that was started here.
   *
   * @param keepAliveConnection keeps the database alive while it is open
   */
  private record EmbeddedH2(Connection keepAliveConnection, Server server) {}

  private BeanDatabase(String url, @Nullable EmbeddedH2 embeddedH2) {
    this.url = url;
    this.embeddedH2 = embeddedH2;
  }

  /**
   * Opens the database at this address, or a new one.
   *
   * @param url {@code jdbc:postgresql://…} or another supported database; null for a new H2
   */
  public static BeanDatabase openOrStart(@Nullable String url) throws SQLException {
    if (url != null) {
      return new BeanDatabase(url, null);
    }
    System.setProperty("h2.bindAddress", "127.0.0.1");
    String name = "mem:beans-" + UUID.randomUUID() + H2_SETTINGS;
    Connection kept = DriverManager.getConnection("jdbc:h2:" + name);
    Server server = Server.createTcpServer("-tcpPort", "0").start();
    return new BeanDatabase(
        "jdbc:h2:tcp://127.0.0.1:" + server.getPort() + "/" + name, new EmbeddedH2(kept, server));
  }

  /** The address of a new H2 that only this JVM can use, which is faster than one behind TCP. */
  public static String newEmbeddedUrl() {
    return "jdbc:h2:mem:trades-" + UUID.randomUUID() + H2_SETTINGS + ";DB_CLOSE_DELAY=-1";
  }

  public String url() {
    return url;
  }

  /** A description of the database. */
  public String describe() {
    return embeddedH2 == null
        ? url.replaceFirst("//.*@", "//").replaceFirst("[?;].*", "")
        : "an H2 database of its own";
  }

  /** Connections to a database, to be closed by the caller. */
  public static HikariDataSource newPool(String url, int maxConnections) {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(url);
    config.setMaximumPoolSize(maxConnections);
    config.setMinimumIdle(0);
    config.setConnectionTimeout(5_000);
    return new HikariDataSource(config);
  }

  /** Stops the H2 database, if it was started here. A given database is left as it is. */
  @Override
  public void close() throws SQLException {
    if (embeddedH2 != null) {
      embeddedH2.server.stop();
      embeddedH2.keepAliveConnection.close();
    }
  }
}
