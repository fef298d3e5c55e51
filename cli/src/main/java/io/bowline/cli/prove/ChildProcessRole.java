// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.Bowline;
import io.bowline.cli.access.BrokerConnectionOptions;
import io.bowline.cli.prove.ledger.ProofLedgerWriter;
import io.bowline.cli.prove.service.ProofConsumer;
import io.bowline.cli.prove.service.ProofSender;
import io.bowline.cli.prove.service.ProofStores;
import io.bowline.cli.prove.service.ProofWorkload;
import io.bowline.cli.terminal.CommandStopSignal;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The job of a child process. It stops sending when it reads a byte from its parent, and ends with
 * its input, so also if the parent is killed.
 *
 * @param index from 0, among the senders or the members
 * @param firstMessageNumber the lowest number that a sender may give a message
 */
record ChildProcessRole(String runId, boolean isSender, int index, long firstMessageNumber) {
  static final String ROLE_OPTION_NAME = "--role";

  /** The longest time that a child process gets to shut down cleanly. */
  static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(45);

  static ChildProcessRole parse(String text) {
    String[] parts = text.split(",", -1);
    return new ChildProcessRole(
        parts[0],
        Boolean.parseBoolean(parts[1]),
        Integer.parseInt(parts[2]),
        Long.parseLong(parts[3]));
  }

  String toArgument() {
    return ROLE_OPTION_NAME + "=" + runId + "," + isSender + "," + index + "," + firstMessageNumber;
  }

  String name() {
    return (isSender ? "sender-" : "member-") + (index + 1);
  }

  void runSenderOrMember(
      ProofWorkload workload,
      BrokerConnectionOptions access,
      Optional<ProofStores> stores,
      ProofLedgerWriter writer,
      InputStream parent) {
    try (CommandStopSignal stop = CommandStopSignal.listenForCtrlC(SHUTDOWN_TIMEOUT)) {
      AtomicBoolean sending = new AtomicBoolean(true);
      Thread listener =
          new Thread(() -> listenToParent(parent, sending, stop), "bowline-prove-parent");
      listener.setDaemon(true);
      listener.start();
      try (Bowline bowline = access.connect()) {
        if (isSender) {
          new ProofSender(workload, writer, stop, index, firstMessageNumber)
              .run(bowline, stores, sending::get);
        } else {
          new ProofConsumer(workload, writer, stop).run(bowline, stores);
        }
      }
    }
  }

  private static void listenToParent(
      InputStream parent, AtomicBoolean sending, CommandStopSignal stop) {
    try {
      while (parent.read() >= 0) {
        sending.set(false);
      }
    } catch (IOException _) {
      sending.set(false);
    }
    stop.request();
  }
}
