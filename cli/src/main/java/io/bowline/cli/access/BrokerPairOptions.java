// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import io.bowline.cli.terminal.Terminal;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments of a command with an old and a new broker. Neither gets the other's login. */
public final class BrokerPairOptions {
  @Parameters(index = "0", paramLabel = "OLD", description = "The address of the old broker.")
  private String oldAddress = "";

  @Parameters(index = "1", paramLabel = "NEW", description = "The address of the new broker.")
  private String newAddress = "";

  @Option(
      names = "--old-password-file",
      paramLabel = "FILE",
      description =
          "A file with the password of the user in OLD; or set "
              + Terminal.BROKER_PASSWORD_VARIABLE
              + ".")
  private @Nullable Path oldPasswordFile;

  @Option(
      names = "--new-password-file",
      paramLabel = "FILE",
      description = "A file with the password of the user in NEW.")
  private @Nullable Path newPasswordFile;

  @Option(
      names = "--old-properties-file",
      paramLabel = "FILE",
      description = "A Java properties file with settings of the old broker's client.")
  private @Nullable Path oldPropertiesFile;

  @Option(
      names = "--new-properties-file",
      paramLabel = "FILE",
      description = "A Java properties file with settings of the new broker's client.")
  private @Nullable Path newPropertiesFile;

  @Option(
      names = "--timeout",
      paramLabel = "SPAN",
      defaultValue = "10s",
      description = "The longest wait for an answer of a broker, ${DEFAULT-VALUE} by default.")
  private Duration timeout = Duration.ofSeconds(10);

  private final Terminal terminal;

  public BrokerPairOptions(Terminal terminal) {
    this.terminal = terminal;
  }

  public BrokerConnectionOptions oldBroker() {
    return new BrokerConnectionOptions(
        terminal,
        oldAddress,
        oldPasswordFile,
        Terminal.BROKER_PASSWORD_VARIABLE,
        oldPropertiesFile,
        timeout);
  }

  public BrokerConnectionOptions newBroker() {
    return new BrokerConnectionOptions(
        terminal, newAddress, newPasswordFile, "", newPropertiesFile, timeout);
  }
}
