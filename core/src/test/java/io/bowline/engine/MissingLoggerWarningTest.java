// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLoggerFactory;

class MissingLoggerWarningTest {
  /** Keeps what is logged. */
  private static final class Kept extends Handler {
    private final List<String> messages = new ArrayList<>();

    @Override
    public void publish(LogRecord logged) {
      messages.add(logged.getMessage());
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }

  @Test
  void aMissingProviderIsLoggedOnceByTheLogOfTheJvm() {
    Logger log = Logger.getLogger("io.bowline");
    Kept kept = new Kept();
    log.addHandler(kept);
    try {
      MissingLoggerWarning.warnOnceIfNoProvider(LoggerFactory.getILoggerFactory());
      assertEquals(List.of(), kept.messages, "there is a provider");
      MissingLoggerWarning.warnOnceIfNoProvider(new NOPLoggerFactory());
      MissingLoggerWarning.warnOnceIfNoProvider(new NOPLoggerFactory());
      assertEquals(1, kept.messages.size());
      assertTrue(kept.messages.getFirst().startsWith("No SLF4J provider"));
    } finally {
      log.removeHandler(kept);
    }
  }
}
