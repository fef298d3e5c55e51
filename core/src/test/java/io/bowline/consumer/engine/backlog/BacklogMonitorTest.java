// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.backlog.BacklogView;
import io.bowline.consumer.engine.backlog.BacklogMonitor.BacklogQuery;
import io.bowline.engine.machine.Machine;
import io.bowline.transport.Await;
import io.bowline.transport.Backlog;
import io.bowline.transport.Backlog.Quality;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.DoubleSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** What is known of the backlog while the broker answers, and while it does not. */
@Isolated("reads the log")
class BacklogMonitorTest {
  private static final Logger LOG = (Logger) LoggerFactory.getLogger(BacklogMonitor.class);

  private final ListAppender<ILoggingEvent> reported = new ListAppender<>();
  private final AtomicInteger questions = new AtomicInteger();
  private final CountDownLatch closing = new CountDownLatch(1);
  private volatile boolean answers = true;
  private final BacklogMonitor watch =
      new BacklogMonitor(
          new BacklogQuery(
              "Consumer billing of orders", "billing", this::answer, Duration.ofMillis(1)),
          Machine.REAL,
          null,
          null);
  private final Thread thread = new Thread(() -> watch.checkUntilClosed(closing));

  private Backlog answer() {
    int asked = questions.incrementAndGet();
    if (!answers) {
      throw new TransportException(Verdict.REFUSED, "add namesrv to the address");
    }
    return Backlog.ofAll("orders", "billing", asked, Quality.AT_MOST);
  }

  @BeforeEach
  void listen() {
    reported.start();
    LOG.addAppender(reported);
  }

  @AfterEach
  void end() throws InterruptedException {
    closing.countDown();
    thread.join();
    LOG.detachAppender(reported);
  }

  private void awaitMoreQuestions() {
    int before = questions.get();
    Await.until("it asked again", () -> questions.get() > before + 2);
  }

  private List<ILoggingEvent> warnings() {
    return List.copyOf(reported.list).stream().filter(e -> e.getLevel() == Level.WARN).toList();
  }

  @Test
  void theBacklogIsTheBrokersLastAnswer() {
    assertTrue(Double.isNaN(watch.backlogMessages()), "before the first answer");
    thread.start();
    Await.until("it is known", () -> watch.backlogMessages() >= 5);
    assertEquals(List.of(), warnings());
  }

  @Test
  void aReplayBacklogThatFailsIsAskedRarelyUntilItAnswers() {
    List<Integer> askedInChecks = new CopyOnWriteArrayList<>();
    DoubleSupplier waiting =
        watch.watchReplayBacklog(() -> {
          askedInChecks.add(questions.get());
          if (askedInChecks.size() < 8) {
            throw new TransportException(Verdict.REFUSED, "not authorized");
          }
          return Backlog.ofAll("dead", "billing.replay", 3, Quality.AT_MOST);
        });
    thread.start();
    Await.until("it has answered twice", () -> askedInChecks.size() >= 9);
    assertEquals(3, waiting.getAsDouble());
    assertEquals(
        List.of(1, 3, 7, 15, 31, 51, 71, 91, 92), List.copyOf(askedInChecks).subList(0, 9));
  }

  @Test
  void withoutAnAnswerItIsNotKnownAndThatIsReportedOnce() {
    thread.start();
    Await.until("it is known", () -> watch.backlogMessages() >= 1);
    answers = false;
    Await.until("it is not known", () -> Double.isNaN(watch.backlogMessages()));
    awaitMoreQuestions();
    assertEquals(1, warnings().size());
    String said = warnings().getFirst().getFormattedMessage();
    assertTrue(said.contains("billing of orders") && said.contains("add namesrv"), said);
    answers = true;
    Await.until("it is known again", () -> watch.backlogMessages() >= 1);
    answers = false;
    Await.until("that is reported", () -> warnings().size() == 2);
  }

  @Test
  void withoutACurrentAnswerTheBacklogIsUnknownWithAReason() throws InterruptedException {
    answers = false;
    assertUnknown("not asked yet");
    thread.start();
    Await.until("it was asked", () -> questions.get() > 0);
    Await.until("that is seen", () -> watch.latestView().at().isPresent());
    assertUnknown("add namesrv");
    closing.countDown();
    thread.join();
    assertUnknown("closed");
  }

  private void assertUnknown(String why) {
    BacklogView view = watch.latestView();
    assertTrue(view.messages().isEmpty() && view.lanes().isEmpty(), view::toString);
    assertEquals(Quality.UNKNOWN, view.quality());
    assertTrue(view.trouble().contains(why), view::toString);
  }

  @Test
  void itBeginsOnceAndNotAfterTheEnd() {
    watch.startChecks(closing);
    watch.startChecks(closing);
    Await.until("it is known", () -> watch.latestView().isKnown());
    long threads =
        Thread.getAllStackTraces().keySet().stream()
            .filter(one -> one.getName().equals("bowline-backlog-billing"))
            .count();
    assertEquals(1, threads);
    closing.countDown();
    Await.until("it ended", () -> !watch.latestView().isKnown());
    watch.startChecks(closing);
    assertUnknown("closed");
  }

  @Test
  void itEndsWithTheConsumerAndIsThenNotKnown() throws InterruptedException {
    thread.start();
    Await.until("it is known", () -> watch.backlogMessages() >= 1);
    closing.countDown();
    thread.join();
    assertTrue(Double.isNaN(watch.backlogMessages()));
  }
}
