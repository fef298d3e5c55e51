// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.command;

import io.bowline.cli.access.BrokerConnectionOptions;
import io.bowline.cli.access.StoreConnectionOptions;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A command that prints a result and returns its {@linkplain ExitStatus exit status}. */
public abstract class Subcommand implements Callable<Integer> {
  @Mixin public final CommandOutput output;

  public Subcommand(Terminal terminal) {
    output = new CommandOutput(terminal);
  }

  /** A command whose first argument is the address of a broker. */
  public abstract static class BrokerCommand extends Subcommand {
    @Mixin public final BrokerConnectionOptions brokerOptions;

    public BrokerCommand(Terminal terminal) {
      super(terminal);
      brokerOptions = new BrokerConnectionOptions(terminal);
    }
  }

  /** A command whose first argument is the address of a store. */
  public abstract static class StoreCommand extends Subcommand {
    @Mixin public final StoreConnectionOptions store;

    public StoreCommand(Terminal terminal) {
      super(terminal);
      store = new StoreConnectionOptions(terminal);
    }
  }
}
