// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.command;

import io.bowline.cli.access.Access;
import io.bowline.cli.access.StoreAccess;
import io.bowline.cli.terminal.Exit;
import io.bowline.cli.terminal.Output;
import io.bowline.cli.terminal.Terminal;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A command that prints a result and returns its {@linkplain Exit exit status}. */
public abstract class Subcommand implements Callable<Integer> {
  @Mixin public final Output output;

  public Subcommand(Terminal terminal) {
    output = new Output(terminal);
  }

  /** A command whose first argument is the address of a broker. */
  public abstract static class OnBroker extends Subcommand {
    @Mixin public final Access access;

    public OnBroker(Terminal terminal) {
      super(terminal);
      access = new Access(terminal);
    }
  }

  /** A command whose first argument is the address of a store. */
  public abstract static class OnStore extends Subcommand {
    @Mixin public final StoreAccess store;

    public OnStore(Terminal terminal) {
      super(terminal);
      store = new StoreAccess(terminal);
    }
  }
}
