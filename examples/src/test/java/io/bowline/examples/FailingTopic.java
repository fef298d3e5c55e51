// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.bowline.examples.Breakpoint.Step;
import io.bowline.message.Received;
import io.bowline.testkit.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A topic of numbered messages, of which the second one of the key {@link #FAILING} fails until it
 * is repaired. Its state is in files, so that the test and the members in all processes share it.
 *
 * @param folder has the name of the topic
 * @param step where a member is stopped
 */
record FailingTopic(Path folder, Step step) {
  static final String FAILING = "failing";
  static final String HEALTHY = "healthy";

  String name() {
    return folder.getFileName().toString();
  }

  String group() {
    return name() + "-group";
  }

  /** Handles a message, and reports when it is the one that has failed before. */
  void handle(Received message, Runnable retried) throws IOException {
    String key = message.key().orElseThrow();
    boolean fails = key.equals(FAILING) && message.text().equals("2");
    if (fails && !has("repaired")) {
      throw new IOException("this message fails on purpose");
    }
    append(key, message.text() + "\n");
    if (fails) {
      retried.run();
    }
  }

  /** The numbers of a key, in the order of their first success. */
  List<Integer> handled(String key) {
    try {
      String all = has(key) ? Files.readString(folder.resolve(key)) : "";
      String complete = all.substring(0, all.lastIndexOf('\n') + 1);
      return complete.lines().map(Integer::valueOf).distinct().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void repair() {
    append("repaired", "");
  }

  /** Stops the calling thread of a member until {@link #proceed}. */
  void stop() {
    append("stopped", "");
    Patience.holdsWithin(Patience.limit(), () -> has("proceed"));
  }

  boolean isStopped() {
    return has("stopped");
  }

  void proceed() {
    append("proceed", "");
  }

  private boolean has(String file) {
    return Files.exists(folder.resolve(file));
  }

  /** One write to the end of a file, so that it has the order of the events in all processes. */
  private void append(String file, String text) {
    try {
      Files.writeString(Files.createDirectories(folder).resolve(file), text, CREATE, APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String toString() {
    return step + " with " + handled(FAILING) + " and healthy " + handled(HEALTHY);
  }
}
