// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import io.bowline.Bowline;
import io.bowline.cli.repair.Outboxes;
import io.bowline.cli.terminal.Terminal;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.retrystore.RetryStore;
import java.time.Duration;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command-line options that say how to connect to one store. */
public final class StoreConnectionOptions implements CloseableStoreOptions {

  @Parameters(
      index = "0",
      paramLabel = "STORE",
      description = {
        "The store: jdbc:postgresql://…, jdbc:mariadb://…, jdbc:mysql://… or jdbc:h2:…",
        "For outboxes, gaps and pauses also: mongodb://…/DATABASE.",
        "Only for gaps and pauses: redis://…"
      })
  private String address = "";

  @Mixin private final StoreLoginOptions login = new StoreLoginOptions();

  @Option(
      names = "--timeout",
      paramLabel = "SPAN",
      defaultValue = "10s",
      description = "The longest wait for a connection, ${DEFAULT-VALUE} by default.")
  private Duration timeout = Duration.ofSeconds(10);

  private final Terminal terminal;
  private @Nullable StoreConnector connector;

  public StoreConnectionOptions(Terminal terminal) {
    this.terminal = terminal;
  }

  /** Runs a query on a gap store. */
  public <T> T queryGapStore(Function<GapStore, T> query) {
    return connector().gaps(query);
  }

  /**
   * Opens a SQL database, without using it yet.
   *
   * @param featureNameForError what the error names as missing in another kind of store
   */
  public DataSource database(String featureNameForError) {
    return connector().database(featureNameForError);
  }

  /** Returns a connector for the outbox's database, which by default is this store. */
  public StoreConnector connectorForOutbox(OutboxStoreOptions outboxStore) {
    return outboxStore.createConnector(terminal, timeout).orElseGet(this::connector);
  }

  /** Connects to the broker of a resend, with this store's timeout. */
  public Bowline connect(ResendBrokerOptions broker) {
    return broker.connect(terminal, timeout);
  }

  /** Opens the outboxes, without using them yet. */
  public Outboxes outboxes() {
    return connector().outboxes();
  }

  /** Opens a retry store, without using it yet. */
  public RetryStore openRetryStore() {
    return JdbcRetryStore.in(database("retry store"));
  }

  public StoreConnector connector() {
    if (connector == null) {
      connector = login.createConnector(address, terminal, timeout);
    }
    return connector;
  }

  @Override
  public void close() {
    if (connector != null) {
      connector.close();
    }
  }
}
