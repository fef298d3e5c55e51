// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.startup;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.FakeDatabase;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.consumer.engine.framework.ServiceDescription;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.retry.Retry;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.retrystore.RetryStore;
import io.bowline.transport.ScriptedTransport;
import java.time.Duration;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** What a consumer says at its start about a broker whose batches lock their queues. */
final class SharedLanesStartLogTest {
  private static final String WARNING = "other keys wait too";
  private static final String NO_DETECTION = "no detection of lost numbers";
  private static final Retry LONG_RETRIES =
      Retry.attempts(8).backoff(Duration.ofSeconds(1), Duration.ofSeconds(30));

  @Test
  void longRetriesGetAWarningThatNamesDrainingAsTheFirstStep() {
    String log = logOfStart(sharing());
    assertTrue(log.contains("for up to 91 s") && log.contains(WARNING), log);
    assertTrue(log.contains("the logger io.bowline.warnings.blocking-retries"), log);
    assertTrue(log.contains("first retry-store.mode=drain"), log);
    assertTrue(logOfStart(sharing().retry(Retry.forever())).contains("without a limit"));
  }

  @Test
  void onlyTheBackOffsBeforeTheStoreCount() {
    assertNoWarning(sharing().retryStore(new InMemoryRetryStore(), Duration.ofMillis(100)));
    assertNoWarning(sharing().retryStore(new InMemoryRetryStore(), Duration.ofSeconds(5)));
    String log = logOfStart(sharing().retryStore(new InMemoryRetryStore(), Duration.ofSeconds(10)));
    assertTrue(log.contains("for up to 15 s") && log.contains("take them sooner"), log);
  }

  @Test
  void defaultRetriesADrainingStoreAndOtherBrokersGetNoWarning() {
    assertNoWarning(sharing().retry(Retry.attempts(Retry.DEFAULT_ATTEMPTS)));
    assertNoWarning(sharing().drainRetryStore(new InMemoryRetryStore()));
    assertNoWarning(builderFor(new ScriptedTransport()));
  }

  @Test
  void aConsumerThatCanHaveNoStoreGetsNoWarning() {
    assertFalse(logOfStart(sharing(), new FakeDatabase().versionGuard(_ -> {})).contains(WARNING));
    ConsumerBuilder ported = sharing();
    ConsumerInternals.of(ported).orderAsReceived();
    assertNoWarning(ported);
    assertNoWarning(sharingInService(null, false));
    assertNoWarning(sharingInService(new InMemoryRetryStore(), true));
    assertTrue(logOfStart(sharingInService(new InMemoryRetryStore(), false)).contains(WARNING));
  }

  private static ConsumerBuilder sharingInService(
      @Nullable RetryStore store, boolean hasVersionGuard) {
    ConsumerBuilder builder = sharing();
    ConsumerInternals.of(builder)
        .describeService(
            new ServiceDescription((_, _) -> true, store, true, hasVersionGuard, null));
    return builder;
  }

  @Test
  void theStartLineSaysIfLostNumbersNeedAGapStore() {
    assertTrue(logOfStart(sharing()).contains(NO_DETECTION));
    assertFalse(logOfStart(sharing().gapStore(new InMemoryGapStore())).contains(NO_DETECTION));
    assertFalse(logOfStart(builderFor(new ScriptedTransport())).contains(NO_DETECTION));
  }

  private static ConsumerBuilder sharing() {
    ScriptedTransport broker = new ScriptedTransport();
    broker.lockQueues();
    return builderFor(broker);
  }

  private static ConsumerBuilder builderFor(ScriptedTransport broker) {
    return new ConsumerBuilder(broker.topic("orders", 2).connected(), "orders", "starting")
        .retry(LONG_RETRIES);
  }

  private static void assertNoWarning(ConsumerBuilder builder) {
    String log = logOfStart(builder);
    assertFalse(log.contains(WARNING), log);
  }

  private static String logOfStart(ConsumerBuilder builder) {
    return logOfStart(builder, _ -> {});
  }

  private static synchronized String logOfStart(ConsumerBuilder builder, Handler handler) {
    Logger allLines = (Logger) LoggerFactory.getLogger("io.bowline");
    Logger startLines = (Logger) LoggerFactory.getLogger(ReliableConsumer.class);
    Level before = startLines.getLevel();
    ListAppender<ILoggingEvent> appender = new ListAppender<>();
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    allLines.addAppender(appender);
    startLines.setLevel(Level.INFO);
    try {
      builder.start(handler).close();
    } finally {
      startLines.setLevel(before);
      allLines.detachAppender(appender);
    }
    return appender.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> line.startsWith("Consumer starting of"))
        .collect(Collectors.joining("\n"));
  }
}
