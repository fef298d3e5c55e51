// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import io.bowline.engine.SettingTextCleaner;
import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLNonTransientConnectionException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.ServiceLoader;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A data source for a JDBC address. It opens a new connection each time, since a command needs few.
 */
public final class UrlDatabase implements DataSource {
  /**
   * Matches an address with {@code user:password@} before the host, as database providers print it.
   * The drivers would take that login for a host and a port.
   */
  private static final Pattern LOGIN_BEFORE_HOST =
      Pattern.compile("(?:jdbc:)?(?:postgres(?:ql)?|mariadb|mysql)://[^/?]*@");

  /** How MariaDB's driver reports a server without TLS. It has no error code for that. */
  private static final String SERVER_WITHOUT_TLS = "ssl not enabled in the server";

  private static final String TLS_ADVICE =
      ". MySQL's own driver checks no certificate by default. To connect as it does, set"
          + " sslMode=REQUIRED in the address, or sslMode=DISABLED if the server has no TLS. To"
          + " check a generated certificate, set sslMode=VERIFY_CA and serverSslCert=FILE";

  private final String url;
  private final boolean isTranslatedFromMySql;
  private final @Nullable String urlWithoutTls;
  private final Driver driver;
  private final Properties connectionProperties = new Properties();

  /**
   * Creates the data source without connecting.
   *
   * @throws IllegalArgumentException if no driver supports the address, which is not shown since it
   *     may contain a password
   */
  public UrlDatabase(
      String address, Optional<String> user, Optional<Password> password, Duration timeout) {
    String typed = SettingTextCleaner.cleanAddress(address);
    if (LOGIN_BEFORE_HOST.matcher(typed).lookingAt()) {
      throw new IllegalArgumentException(
          "The address of a database begins with jdbc: and has no login before its host. Write"
              + " jdbc:postgresql://host/database or jdbc:mysql://host/database, with --store-user"
              + " and --store-password-file");
    }
    MySqlAddress mySql =
        typed.startsWith("jdbc:mysql:") && findDriver(typed).isEmpty()
            ? MySqlAddress.translate(typed, System.getProperty("javax.net.ssl.trustStore") != null)
            : null;
    this.url = mySql == null ? typed : mySql.url();
    this.isTranslatedFromMySql = mySql != null;
    this.urlWithoutTls = mySql == null ? null : mySql.urlWithoutTls();
    this.driver =
        findDriver(url)
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "Not the address of a store. Examples: jdbc:postgresql://host/database,"
                        + " jdbc:mariadb://host/database, jdbc:mysql://host/database,"
                        + " jdbc:h2:file, mongodb://host/database; only for gaps:"
                        + " redis://host:6379. For another driver,"
                        + " name its jar in BOWLINE_CLASSPATH"));
    user.ifPresent(name -> connectionProperties.setProperty("user", name));
    password.ifPresent(secret -> connectionProperties.setProperty("password", secret.text()));
    int seconds = (int) Math.max(1, timeout.toSeconds());
    DriverManager.setLoginTimeout(seconds);
    if (url.matches("(?is)jdbc:h2:(?!mem:|.*;IFEXISTS=).*")) {
      // H2 would create a file for a misspelled name.
      connectionProperties.setProperty("IFEXISTS", "TRUE");
    }
    if (url.startsWith("jdbc:postgresql:")) {
      // PostgreSQL's driver ignores the general setting, and would wait for a silent server for
      // ever.
      connectionProperties.setProperty("loginTimeout", String.valueOf(seconds));
      // Turns off server-side prepared statements, which would stay in a session that a pooler
      // shares with other clients.
      connectionProperties.setProperty("prepareThreshold", "0");
    }
  }

  /**
   * Finds the driver for a URL by the service loader, because {@link DriverManager} would not
   * return a driver from the context class loader.
   */
  private static Optional<Driver> findDriver(String url) {
    for (Driver driver : ServiceLoader.load(Driver.class)) {
      try {
        if (driver.acceptsURL(url)) {
          return Optional.of(driver);
        }
      } catch (SQLException _) {
        // Another driver may accept the address.
      }
    }
    return Optional.empty();
  }

  @Override
  public Connection getConnection() throws SQLException {
    return connect(connectionProperties);
  }

  @Override
  public Connection getConnection(String username, String password) throws SQLException {
    Properties other = new Properties();
    other.putAll(connectionProperties);
    other.putAll(Map.of("user", username, "password", password));
    return connect(other);
  }

  private Connection connect(Properties properties) throws SQLException {
    try {
      return driver.connect(url, properties);
    } catch (SQLException failure) {
      String reason = String.valueOf(failure.getMessage());
      boolean lacksTls = reason.contains(SERVER_WITHOUT_TLS);
      if (lacksTls && urlWithoutTls != null) {
        return driver.connect(urlWithoutTls, properties);
      }
      String state = String.valueOf(failure.getSQLState());
      boolean isRefusedCertificate = state.startsWith("08") && reason.contains("certificate");
      if (isTranslatedFromMySql && (lacksTls || isRefusedCertificate)) {
        throw new SQLNonTransientConnectionException(reason + TLS_ADVICE, state, failure);
      }
      throw failure;
    }
  }

  @Override
  public PrintWriter getLogWriter() {
    return DriverManager.getLogWriter();
  }

  @Override
  public void setLogWriter(PrintWriter out) {
    DriverManager.setLogWriter(out);
  }

  @Override
  public void setLoginTimeout(int seconds) {
    DriverManager.setLoginTimeout(seconds);
  }

  @Override
  public int getLoginTimeout() {
    return DriverManager.getLoginTimeout();
  }

  @Override
  public Logger getParentLogger() throws SQLFeatureNotSupportedException {
    throw new SQLFeatureNotSupportedException();
  }

  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    throw new SQLException("Not a " + type.getName());
  }

  @Override
  public boolean isWrapperFor(Class<?> type) {
    return false;
  }

  @Override
  public String toString() {
    return "UrlDatabase";
  }
}
