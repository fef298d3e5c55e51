// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import io.bowline.Bowline;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options by which a command on a store reaches the broker, for a resend to one group. */
public final class ResendBrokerOptions {
  @Option(
      names = "--broker",
      paramLabel = "ADDRESS",
      description = "The broker, to which the copies for one group go directly.")
  private @Nullable String address;

  @Option(
      names = "--broker-password-file",
      paramLabel = "FILE",
      description = "A file with its password; or set " + Terminal.BROKER_PASSWORD_VARIABLE + ".")
  private @Nullable Path passwordFile;

  @Option(
      names = "--broker-properties-file",
      paramLabel = "FILE",
      description = "A Java properties file with settings of its client.")
  private @Nullable Path propertiesFile;

  @Option(
      names = "--all-groups",
      description = "Has a relay resend to every group. One without an inbox repeats its effects.")
  private boolean allGroups;

  /** Whether the user has asked for a resend to every group. */
  public boolean isForAllGroups() {
    return allGroups;
  }

  /** Fails unless the options name either the broker or all groups. */
  public void requireOneWay() {
    if (allGroups && address != null) {
      throw new WrongUsage("--all-groups resends through a relay: leave out --broker");
    }
    if (!allGroups && address == null) {
      throw new WrongUsage(
          "A resend to one group goes directly to the broker: add --broker ADDRESS. Nothing is"
              + " resent");
    }
  }

  /** Connects as {@link BrokerConnectionOptions#connect} does. */
  public Bowline connect(Terminal terminal, Duration timeout) {
    return new BrokerConnectionOptions(
            terminal,
            Objects.requireNonNull(address),
            passwordFile,
            Terminal.BROKER_PASSWORD_VARIABLE,
            propertiesFile,
            timeout)
        .connect();
  }
}
