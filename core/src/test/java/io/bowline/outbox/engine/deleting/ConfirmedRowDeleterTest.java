// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.deleting;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxStore;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** When confirmed rows are deleted, and together with which others. */
final class ConfirmedRowDeleterTest {
  private static final long INTERVAL = TimeUnit.MILLISECONDS.toNanos(250);

  private final List<Integer> deletions = new ArrayList<>();
  private long now;
  private long lastRow;
  private boolean failing;
  private final ConfirmedRowDeleter deletes =
      new ConfirmedRowDeleter(
          new SentLaneNumberRecorder("shop", store(), () -> now),
          Runnable::run,
          () -> now,
          _ -> {});

  private OutboxStore store() {
    InvocationHandler handler =
        (_, _, arguments) -> {
          Map<?, ?> lanes = (Map<?, ?>) arguments[0];
          deletions.add(lanes.values().stream().mapToInt(rows -> ((Map<?, ?>) rows).size()).sum());
          if (failing) {
            throw new IllegalStateException("The database is down");
          }
          return Set.of();
        };
    return (OutboxStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {OutboxStore.class}, handler);
  }

  private void confirm(int rows) {
    for (int i = 0; i < rows; i++) {
      LaneLease lease = new LaneLease(i % 3, "relay", 1);
      deletes.add(
          new ConfirmedRowDeleter.LaneDeletion(lease, Map.of(++lastRow, "m"), (_, _) -> {}));
    }
  }

  @Test
  void aFewRowsAreDeletedAtOnceAndSteadyTrafficInBatches() {
    confirm(50);
    assertEquals(Collections.nCopies(9, 1), deletions);
    deletions.clear();
    now += INTERVAL;
    deletes.startIfDue();
    confirm(7);
    assertEquals(List.of(41), deletions);
    deletes.deleteWithoutDelay();
    assertEquals(List.of(41, 7), deletions);
  }

  @Test
  void afterAFailureEvenAnUrgentDeletionWaits() {
    failing = true;
    confirm(3);
    deletes.deleteWithoutDelay();
    assertEquals(List.of(1), deletions);
    now += INTERVAL;
    deletes.startIfDue();
    assertEquals(List.of(1, 2), deletions);
  }

  @Test
  void rowsThatALaneWaitsForDuringADeletionAreDeletedRightAfterIt() {
    confirm(50);
    deletions.clear();
    ConfirmedRowDeleter.DeletionListener confirming =
        (_, _) -> {
          confirm(2);
          deletes.deleteWithoutDelay();
        };
    deletes.add(
        new ConfirmedRowDeleter.LaneDeletion(
            new LaneLease(0, "relay", 1), Map.of(++lastRow, "m"), confirming));
    deletes.deleteWithoutDelay();
    assertEquals(List.of(42, 2), deletions);
  }
}
