// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.JavaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The processes of one main class, each on a class path of its own. Their arguments are the
 * addresses of broker and database, the topic and a name. They log to {@code target/upgrade}.
 */
final class ServiceProcesses implements AutoCloseable {
  private final Class<?> main;
  private final BrokerServer broker;
  private final BrokerServer database;
  private final List<Process> started = new ArrayList<>();

  ServiceProcesses(Class<?> main, BrokerServer broker, BrokerServer database) {
    this.main = main;
    this.broker = broker;
    this.database = database;
  }

  Process start(String classPath, String topic, String name) throws IOException {
    return start(classPath, broker.address(), topic, name);
  }

  Process start(String classPath, String brokerAddress, String topic, String name)
      throws IOException {
    Path folder = Files.createDirectories(Path.of("target", "upgrade", topic));
    List<String> arguments = List.of(brokerAddress, database.address(), topic, name);
    JavaCommand java = JavaCommand.of(classPath, main.getName(), arguments).maxHeap("256m");
    Process service =
        new ProcessBuilder(java.toList(folder.resolve(name + ".args")))
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve(name + ".log").toFile())
            .start();
    started.add(service);
    return service;
  }

  /** How many have been started. */
  int count() {
    return started.size();
  }

  /** Ends the input of a service, and waits until it has ended in order. */
  static void leave(Process service) throws IOException, InterruptedException {
    service.getOutputStream().close();
    assertTrue(service.waitFor(Patience.limit().toSeconds(), TimeUnit.SECONDS), "it does not end");
    assertEquals(0, service.exitValue(), "see target/upgrade");
  }

  @Override
  public void close() {
    started.forEach(Process::destroyForcibly);
  }
}
