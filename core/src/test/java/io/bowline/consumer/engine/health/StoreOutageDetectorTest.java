// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.machine.Machine;
import io.bowline.engine.store.RequiredStore;
import io.bowline.engine.store.RequiredStore.StalledConsumerState;
import io.bowline.transport.ManualMachine;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A store counts as lost only after it has been silent throughout a long standstill. */
class StoreOutageDetectorTest {
  private static final StalledConsumerState IDLE =
      new StalledConsumerState(false, false, _ -> false);

  private final ManualMachine clock = new ManualMachine();
  private final StoreOutageDetector watch =
      new StoreOutageDetector("test", "billing", probingAtOnce());
  private final Database store = new Database();

  private static final class Database implements RequiredStore {
    boolean cutOff;
    int probes;

    @Override
    public String name() {
      return "database";
    }

    @Override
    public void probe() {
      probes++;
      if (cutOff) {
        throw new IllegalStateException("no route to host");
      }
    }

    @Override
    public boolean couldOutageExplainStall(StalledConsumerState standstill) {
      return !standstill.handlerRunning();
    }
  }

  private Machine probingAtOnce() {
    ThreadPoolExecutor direct =
        new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>()) {
          @Override
          public void execute(Runnable probe) {
            probe.run();
          }
        };
    InvocationHandler calls =
        (_, method, arguments) ->
            method.getName().equals("pool") ? direct : method.invoke(clock, arguments);
    return (Machine)
        Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Machine.class}, calls);
  }

  @BeforeEach
  void start() {
    clock.advance(Duration.ofHours(1));
    watch.add(new Database());
    watch.add(store);
    watch.recordProgress();
  }

  private void standStill(int seconds) {
    for (int i = 0; i < seconds; i++) {
      clock.advance(Duration.ofSeconds(1));
      watch.startDueProbes();
    }
  }

  private boolean isLost() {
    return watch.findUnreachableStore(() -> IDLE).isPresent();
  }

  @Test
  void aMemberThatFinishesMessagesProbesNothing() {
    store.cutOff = true;
    for (int i = 0; i < 10; i++) {
      standStill(4);
      watch.recordProgress();
    }

    assertEquals(0, store.probes);
    assertFalse(isLost());
  }

  @Test
  void aStoreThatAnswersIsNeverLost() {
    standStill(60);

    assertEquals(12, store.probes);
    assertFalse(isLost() || watch.hasUnansweredProbe(store));
  }

  @Test
  void aSilentStoreIsLostAfterHalfAMinuteUnlessTheMemberWorks() {
    standStill(59);
    store.cutOff = true;
    standStill(20);
    assertTrue(watch.hasUnansweredProbe(store));
    assertFalse(isLost() || watch.isUnreachable(store));

    standStill(6);
    assertTrue(isLost() && watch.isUnreachable(store));
    assertEquals(
        Optional.empty(),
        watch.findUnreachableStore(() -> new StalledConsumerState(true, false, _ -> false)));

    watch.recordProgress();
    standStill(24);
    assertFalse(isLost());
  }

  @Test
  void aMemberWaitsUntilALaterProbeIsAnswered() {
    watch.startWaitingFor(store);
    assertTrue(watch.checkStillWaiting());
    store.cutOff = true;
    standStill(60);
    assertTrue(watch.checkStillWaiting());
    assertTrue(watch.healthReason().orElseThrow().contains("cannot use its database"));

    store.cutOff = false;
    standStill(1);

    assertFalse(watch.checkStillWaiting());
    assertEquals(Optional.empty(), watch.healthReason());
  }
}
