// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import static io.bowline.cli.terminal.WrongUsage.checked;

import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.OutboxKeys;
import io.bowline.retrystore.RetryStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Connects to a store. */
public final class StoreAccess {

  @Parameters(
      index = "0",
      paramLabel = "STORE",
      description = {
        "The store: jdbc:postgresql://…, jdbc:mariadb://…, jdbc:mysql://… or jdbc:h2:…",
        "Only for gaps: redis://…"
      })
  private String address = "";

  @Option(
      names = "--store-user",
      paramLabel = "USER",
      description = "The user of the database, if it is not in the address.")
  private @Nullable String user;

  @Option(
      names = "--store-password-file",
      paramLabel = "FILE",
      description = "A file with the password; or set " + Terminal.STORE_PASSWORD + ".")
  private @Nullable Path passwordFile;

  @Option(
      names = "--timeout",
      paramLabel = "SPAN",
      defaultValue = "10s",
      description = "The longest wait for a connection, ${DEFAULT-VALUE} by default.")
  private Duration timeout = Duration.ofSeconds(10);

  private final Terminal terminal;

  public StoreAccess(Terminal terminal) {
    this.terminal = terminal;
  }

  /** Runs a query on a gap store. */
  public <T> T gaps(Function<GapStore, T> question) {
    return login().gaps(question);
  }

  public boolean isDatabase() {
    return login().isDatabase();
  }

  /** Opens a database, without using it yet. */
  public DataSource database() {
    return login().database();
  }

  /** Opens a second database, to which the login of the first is not sent. */
  public DataSource other(String url, @Nullable Path file) {
    return checked(
        () -> new UrlDatabase(url, Optional.empty(), Password.of(file, "", terminal), timeout));
  }

  /** Opens an outbox, without using it yet. */
  public JdbcOutbox outbox(String name) {
    return checked(() -> JdbcOutbox.in(database(), name));
  }

  /** Opens the keys of an outbox, without using it yet. */
  public OutboxKeys outboxKeys(String name) {
    return checked(() -> OutboxKeys.in(database(), name));
  }

  /** Opens a retry store, without using it yet. */
  public RetryStore retries() {
    StoreLogin login = login();
    if (!login.isDatabase()) {
      throw new WrongUsage("A retry store is in a database: give its jdbc: address");
    }
    return JdbcRetryStore.in(login.database());
  }

  private StoreLogin login() {
    return new StoreLogin(
        address,
        Optional.ofNullable(user),
        checked(() -> Password.of(passwordFile, Terminal.STORE_PASSWORD, terminal)),
        timeout);
  }
}
