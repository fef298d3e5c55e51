// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.attempt.AttemptKey;
import io.bowline.attempt.AttemptStore;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * Counts attempts in a file, for services that run one after another and may crash at any time.
 * Thread-safe; for one process at a time.
 */
final class FileAttemptStore implements AttemptStore, AutoCloseable {
  private static final char BEGIN_ATTEMPT_EVENT = '+';
  private static final char UNDO_ATTEMPT_EVENT = '-';
  private static final char CLEAR_COUNT_EVENT = '0';

  private final Map<String, Integer> attemptsByMessage = new HashMap<>();
  private final FileOutputStream out;

  /** Loads the attempt counts from the file if it exists, and opens it for appending. */
  FileAttemptStore(Path file) throws IOException {
    if (Files.exists(file)) {
      Files.readAllLines(file, UTF_8).stream()
          .filter(line -> !line.isEmpty())
          .forEach(line -> applyEventToCount(line.charAt(0), line.substring(1)));
    }
    out = new FileOutputStream(file.toFile(), true);
  }

  private int applyEventToCount(char event, String encodedAttemptKey) {
    int before = attemptsByMessage.getOrDefault(encodedAttemptKey, 0);
    int now =
        event == BEGIN_ATTEMPT_EVENT
            ? before + 1
            : event == UNDO_ATTEMPT_EVENT ? Math.max(0, before - 1) : 0;
    attemptsByMessage.put(encodedAttemptKey, now);
    return now;
  }

  private synchronized List<Integer> appendEvents(char event, List<AttemptKey> messages) {
    List<Integer> now = new ArrayList<>();
    StringBuilder lines = new StringBuilder();
    for (AttemptKey key : messages) {
      String name = HexFormat.of().formatHex(key.toString().getBytes(UTF_8));
      now.add(applyEventToCount(event, name));
      lines.append('\n').append(event).append(name).append('\n');
    }
    try {
      out.write(lines.toString().getBytes(UTF_8));
      out.getFD().sync();
    } catch (IOException e) {
      throw new UncheckedIOException("Counting attempts at " + messages, e);
    }
    return now;
  }

  @Override
  public List<Integer> begin(List<AttemptKey> messages) {
    return appendEvents(BEGIN_ATTEMPT_EVENT, messages);
  }

  @Override
  public void forgive(List<AttemptKey> messages) {
    appendEvents(UNDO_ATTEMPT_EVENT, messages);
  }

  @Override
  public void clear(List<AttemptKey> messages) {
    appendEvents(CLEAR_COUNT_EVENT, messages);
  }

  @Override
  public void close() throws IOException {
    out.close();
  }
}
