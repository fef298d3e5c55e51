// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

@Isolated
final class BlockIdsPrefixWarningTest {
  private final BlockIdsBuilder ids = BlockIds.of(count -> new IdBlock(1, count));

  private static List<String> logOfOpening(BlockIdsBuilder builder) {
    Logger logger = (Logger) LoggerFactory.getLogger(BlockIds.class);
    ListAppender<ILoggingEvent> appender = new ListAppender<>();
    appender.start();
    logger.setLevel(Level.WARN);
    logger.addAppender(appender);
    try {
      assertEquals("1", builder.open().next());
    } finally {
      logger.detachAppender(appender);
      logger.setLevel(null);
    }
    return appender.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }

  @Test
  void idsWithoutAPrefixWarnOnce() {
    List<String> lines = logOfOpening(ids);

    assertEquals(1, lines.size());
    assertTrue(lines.get(0).contains("prefix(\"shop-\")"), lines::toString);
  }

  @Test
  void anExplicitEmptyPrefixIsSilent() {
    assertEquals(List.of(), logOfOpening(ids.prefix("")));
  }
}
