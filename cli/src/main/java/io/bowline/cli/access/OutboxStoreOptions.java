// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import static io.bowline.cli.terminal.WrongUsage.wrapIllegalArgument;

import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/**
 * The options for an outbox that is in another database than the command's store. The login of one
 * database is never sent to the other.
 */
public final class OutboxStoreOptions {
  @Option(
      names = "--outbox-store",
      paramLabel = "ADDRESS",
      description =
          "An outbox's database other than STORE, with the user; reconcile takes several.")
  private List<String> addresses = new ArrayList<>();

  @Option(
      names = "--outbox-password-file",
      paramLabel = "FILE",
      description = "A file with the password for --outbox-store; one for each, in their order.")
  private List<Path> passwordFiles = new ArrayList<>();

  /** Whether the outbox has a database of its own. */
  public boolean isGiven() {
    return !addresses.isEmpty();
  }

  /** Creates a connector, without connecting; empty if the outbox is in the command's store. */
  public Optional<StoreConnector> createConnector(Terminal terminal, Duration timeout) {
    if (addresses.size() > 1) {
      throw new WrongUsage("This command takes --outbox-store only once");
    }
    return createConnectors(terminal, timeout).stream().findFirst();
  }

  /** Creates a connector for each database, without connecting. */
  public List<StoreConnector> createConnectors(Terminal terminal, Duration timeout) {
    if (!passwordFiles.isEmpty() && passwordFiles.size() != addresses.size()) {
      throw new WrongUsage(
          addresses.isEmpty()
              ? "--outbox-password-file needs --outbox-store"
              : "Give --outbox-password-file once for each --outbox-store, or not at all");
    }
    List<StoreConnector> connectors = new ArrayList<>();
    for (int i = 0; i < addresses.size(); i++) {
      Path file = passwordFiles.isEmpty() ? null : passwordFiles.get(i);
      connectors.add(
          new StoreConnector(
              addresses.get(i),
              Optional.empty(),
              wrapIllegalArgument(() -> Password.readAndRegisterSecret(file, "", terminal)),
              timeout));
    }
    return connectors;
  }
}
