// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A command that prints a result and returns its {@linkplain Exit exit status}. */
abstract class Subcommand implements Callable<Integer> {
  @Mixin final Output output;

  Subcommand(Terminal terminal) {
    output = new Output(terminal);
  }

  /** A command whose first argument is the address of a broker. */
  abstract static class OnBroker extends Subcommand {
    @Mixin final Access access;

    OnBroker(Terminal terminal) {
      super(terminal);
      access = new Access(terminal);
    }
  }

  /** A command whose first argument is the address of a store. */
  abstract static class OnStore extends Subcommand {
    @Mixin final StoreAccess store;

    OnStore(Terminal terminal) {
      super(terminal);
      store = new StoreAccess(terminal);
    }
  }
}
