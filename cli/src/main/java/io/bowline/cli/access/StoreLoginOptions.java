// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import static io.bowline.cli.terminal.WrongUsage.wrapIllegalArgument;

import io.bowline.cli.terminal.Terminal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that log in to the one store of a command. */
public final class StoreLoginOptions {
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

  /** Creates a connector with this login, without connecting. */
  public StoreConnector createConnector(String address, Terminal terminal, Duration timeout) {
    return new StoreConnector(
        address,
        Optional.ofNullable(user),
        wrapIllegalArgument(() ->
            Password.readAndRegisterSecret(
                passwordFile, Terminal.STORE_PASSWORD_VARIABLE, terminal)),
        timeout);
  }
}
