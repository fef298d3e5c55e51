// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.disposition.DeadLetterCoordinator;
import io.bowline.consumer.engine.disposition.FailureHandler;
import io.bowline.consumer.engine.disposition.FailureHandlingComponents;
import io.bowline.consumer.engine.disposition.FailurePolicy;
import io.bowline.consumer.engine.disposition.OutOfTurnResender;
import io.bowline.consumer.engine.diversion.DiversionChain;
import io.bowline.consumer.engine.failure.HandlerFailureClassifier;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.consumer.engine.health.ConsumerHealthMonitor;
import io.bowline.consumer.engine.health.HandlerCallMeters;
import io.bowline.consumer.engine.invocation.HandlerAdapter;
import io.bowline.consumer.engine.invocation.HandlerCallHooks;
import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.HandlerThreadPool;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.consumer.engine.scheduling.RedeliveryTracker;
import io.bowline.engine.machine.Machine;
import io.bowline.retry.Retry;
import io.bowline.telemetry.engine.MeterSet;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What goes wrong in the engine itself, as when memory or threads run out, stops no key. */
class KeyQueueRunnerTest {
  private final AssignedLaneState lane = new AssignedLaneState(0);
  private final List<InFlightMessage> handled = new CopyOnWriteArrayList<>();
  private final List<InFlightMessage> finished = new CopyOnWriteArrayList<>();

  private KeyQueueRunner worker(HandlerThreadPool threads) {
    FailurePolicy handling =
        new FailurePolicy(Retry.attempts(3), HandlerFailureClassifier.DEFAULT, false, null);
    CallAdmissionGate gate =
        new CallAdmissionGate(
            "test",
            new CallLimits(1, 1, CallLimits.NO_RATE_LIMIT),
            null,
            null,
            System::nanoTime,
            threads::runAfter);
    ConsumerHealthMonitor monitor =
        new ConsumerHealthMonitor(
            "test",
            Long.MAX_VALUE,
            Duration.ofSeconds(30),
            new CallLimits(4, 1, CallLimits.NO_RATE_LIMIT),
            System::nanoTime,
            gate,
            List::of);
    HandlerCallHooks watch =
        new HandlerCallHooks(
            gate,
            monitor,
            new HandlerCallMeters(new MeterSet(null), Tags.empty()),
            null,
            null,
            new RedeliveryTracker());
    HandlerAdapter handler = HandlerAdapter.ofBlockingHandler(_ -> {});
    KeyQueueOperations steps = KeyQueueRunner.createQueueOperations(handler, () -> 4, threads);
    FailureHandlingComponents rules =
        new FailureHandlingComponents(handling, null, null, null, new Random(1));
    FailureHandler failures =
        new FailureHandler(
            steps,
            rules,
            new DeadLetterCoordinator(steps, rules),
            new OutOfTurnResender(new ScriptedTransport().connected(), "test", steps),
            null);
    return new KeyQueueRunner(
        steps,
        handler,
        () -> 4,
        new KeyQueueRunner.ProcessingStages(
            null, new DiversionChain(List.of()), null, watch, failures));
  }

  private InFlightMessage work(String key, Consumer<InFlightMessage> sink) {
    return Arrivals.of(lane, key, sink);
  }

  @Test
  void aKeyGoesOnWhereItsEngineBrokeOff() {
    HandlerThreadPool threads = new HandlerThreadPool(Machine.REAL, "test", 1, Thread::new);
    AtomicInteger toFail = new AtomicInteger(2);
    Consumer<InFlightMessage> sink =
        inFlight -> {
          handled.add(inFlight);
          if (toFail.getAndDecrement() > 0) {
            throw new OutOfMemoryError("made by the test");
          }
          finished.add(inFlight);
        };
    KeyQueueRunner worker = worker(threads);
    InFlightMessage first = work("k", sink);
    InFlightMessage second = work("k", sink);
    worker.addArrivedMessages(List.of(first, second), 2);
    Await.until("both are finished", () -> finished.size() == 2);
    assertEquals(List.of(first, second), finished);
    assertEquals(List.of(first, first, first, second), handled);
    Await.until("nothing is at work", () -> lane.runningCount() == 0);
    threads.stop();
  }

  /** A machine out of threads lets no thread start, and says so by an OutOfMemoryError. */
  private static final class Unstartable extends Thread {
    private final AtomicInteger refusals;

    Unstartable(Runnable task, AtomicInteger refusals) {
      super(task);
      this.refusals = refusals;
    }

    @Override
    public synchronized void start() {
      if (refusals.getAndDecrement() > 0) {
        throw new OutOfMemoryError("unable to create native thread: made by the test");
      }
      super.start();
    }
  }

  @Test
  void aThreadThatCannotBeStartedCostsNoMessage() {
    AtomicInteger refusals = new AtomicInteger(3);
    ThreadFactory kind = task -> new Unstartable(task, refusals);
    HandlerThreadPool threads = new HandlerThreadPool(Machine.REAL, "test", 4, kind);
    KeyQueueRunner worker = worker(threads);
    worker.addArrivedMessages(List.of(work("a", finished::add), work("b", finished::add)), 2);
    Await.until("both are finished", () -> finished.size() == 2);
    threads.stop();
  }

  @Test
  void threadsThatWereStoppedRunNothingMore() {
    HandlerThreadPool threads = new HandlerThreadPool(Machine.REAL, "test", 1, Thread::new);
    KeyQueueRunner worker = worker(threads);
    Consumer<InFlightMessage> sink =
        inFlight -> {
          handled.add(inFlight);
          threads.stop();
          throw new OutOfMemoryError("made by the test");
        };
    worker.addArrivedMessages(List.of(work("k", sink)), 2);
    Await.until("the lane is left", () -> handled.size() == 1 && lane.runningCount() == 0);
    assertEquals(1, handled.size());
  }

  /** Each of these is finished only while all are at work. */
  @Test
  void asManyThreadsHelpAsThereAreLines() {
    HandlerThreadPool threads = new HandlerThreadPool(Machine.REAL, "test", 8, Thread::new);
    CyclicBarrier together = new CyclicBarrier(8);
    Consumer<InFlightMessage> sink =
        inFlight -> {
          meet(together);
          finished.add(inFlight);
        };
    List<InFlightMessage> works =
        IntStream.range(0, 16).mapToObj(i -> work("k" + i, sink)).toList();
    worker(threads).addArrivedMessages(works, works.size());
    Await.until("all are finished", () -> finished.size() == 16);
    threads.stop();
  }

  private static void meet(CyclicBarrier together) {
    try {
      together.await(Await.PATIENCE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException | BrokenBarrierException | TimeoutException alone) {
      throw new IllegalStateException("not all are at work at once", alone);
    }
  }

  /** What arrived with a message whose handler never returns is handled all the same. */
  @Test
  void aHungLineKeepsNoOtherBack() {
    HandlerThreadPool threads = new HandlerThreadPool(Machine.REAL, "test", 2, Thread::new);
    CountDownLatch never = new CountDownLatch(1);
    CountDownLatch hanging = new CountDownLatch(1);
    Consumer<InFlightMessage> hangs =
        inFlight -> {
          hanging.countDown();
          try {
            never.await();
          } catch (InterruptedException _) {
            handled.add(inFlight);
          }
        };
    List<InFlightMessage> works = new ArrayList<>();
    works.add(work("hung", hangs));
    IntStream.range(0, 50).forEach(i -> works.add(work("k" + i, finished::add)));
    worker(threads).addArrivedMessages(works, works.size());
    Await.until("all others are finished", () -> finished.size() == 50);
    // An earlier interrupt would reach the handler, after which the runner clears it.
    Await.until("the first one hangs", () -> hanging.getCount() == 0);
    threads.stop();
    Await.until("the hung one was interrupted", () -> handled.size() == 1);
  }
}
