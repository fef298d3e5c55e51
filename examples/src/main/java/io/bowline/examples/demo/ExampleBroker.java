// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import io.bowline.examples.support.OwnJvm;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.LocalRocket;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/**
 * The broker of {@code ./demo example}. It belongs to a second JVM, which ends after the example's:
 * at Ctrl-C, the services need their broker until they have shut down.
 */
final class ExampleBroker {
  private ExampleBroker() {}

  /** Starts a broker and returns its address, or ends the program after printing the reason. */
  static String startOrExit(String kind) throws IOException {
    System.out.println("Starting " + kind + " ...");
    ProcessBuilder owner = OwnJvm.prepare(ExampleBroker.class, kind).redirectErrorStream(true);
    // On Windows, Ctrl-C does not reach a child whose streams are pipes.
    if (File.separatorChar == '/') {
      owner.command().addAll(0, List.of("/bin/sh", "-c", "trap '' INT; exec \"$@\"", "sh"));
    }
    Process process = owner.start();
    // Waiting for it keeps the process reachable; the garbage collector would close its input.
    var _ = process.onExit();
    BufferedReader output = process.inputReader();
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      if (line.startsWith(kind + "://")) {
        return line;
      }
      System.out.println(line);
    }
    System.exit(2);
    throw new IllegalStateException(kind + " did not start");
  }

  /** Starts the named broker, prints its address, and runs until standard input ends. */
  public static void main(String[] arguments) throws InterruptedException {
    Thread watcher = new Thread(ExampleBroker::exitAtEndOfInput);
    watcher.setDaemon(true);
    watcher.start();
    BrokerServer server =
        switch (arguments[0]) {
          case "rabbitmq" -> LocalRabbit.startNewest();
          case "rocketmq" -> LocalRocket.startNew();
          default -> LocalKafka.startNew();
        };
    System.out.println(server.origin() + " runs until the example ends; then its data is gone");
    System.out.println(server.address());
    watcher.join();
  }

  private static void exitAtEndOfInput() {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException _) {
      // A broken pipe also means that the example has ended.
    }
    System.exit(0);
  }
}
