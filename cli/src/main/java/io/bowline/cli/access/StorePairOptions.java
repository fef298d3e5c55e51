// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import static io.bowline.cli.terminal.WrongUsage.wrapIllegalArgument;

import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options of a command that reads a receiver's and a sender's SQL database besides a broker.
 * The login of one database is never sent to the other.
 */
public final class StorePairOptions {
  @Option(
      names = "--store-user",
      paramLabel = "USER",
      description = "The user of the database, if it is not in the address.")
  private @Nullable String user;

  @Option(
      names = "--store-password-file",
      paramLabel = "FILE",
      description = "A file with the password; or set " + Terminal.STORE_PASSWORD_VARIABLE + ".")
  private @Nullable Path passwordFile;

  @Option(
      names = "--outbox-store",
      paramLabel = "ADDRESS",
      description = "The outbox's database, if that is not STORE; with the user in the address.")
  private @Nullable String outboxAddress;

  @Option(
      names = "--outbox-password-file",
      paramLabel = "FILE",
      description = "A file with the password for --outbox-store.")
  private @Nullable Path outboxPasswordFile;

  /** The receiver's database, which is not used yet. */
  public StoreConnector receiver(String address, Terminal terminal, Duration timeout) {
    return new StoreConnector(
        address,
        Optional.ofNullable(user),
        wrapIllegalArgument(
            () ->
                Password.readAndRegisterSecret(
                    passwordFile, Terminal.STORE_PASSWORD_VARIABLE, terminal)),
        timeout);
  }

  /** The sender's database, which is not used yet; empty if it is the receiver's. */
  public Optional<StoreConnector> otherSender(Terminal terminal, Duration timeout) {
    if (outboxAddress == null) {
      if (outboxPasswordFile != null) {
        throw new WrongUsage("--outbox-password-file needs --outbox-store");
      }
      return Optional.empty();
    }
    return Optional.of(
        new StoreConnector(
            outboxAddress,
            Optional.empty(),
            wrapIllegalArgument(
                () -> Password.readAndRegisterSecret(outboxPasswordFile, "", terminal)),
            timeout));
  }
}
