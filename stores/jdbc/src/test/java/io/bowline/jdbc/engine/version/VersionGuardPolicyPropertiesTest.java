// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.engine.version.VersionGuardPolicy.Decision;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.testkit.engine.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Streams of one key in which numbers are voided, lost, doubled and out of order, beside a model
 * that reads the true state: what was given up, and what took effect.
 */
@ExtendWith(Seed.class)
final class VersionGuardPolicyPropertiesTest {
  private static final long SEED = Seed.value();
  private static final int STREAMS = Boolean.getBoolean("bowline.long") ? 20_000 : 200;
  private static final int LENGTH = 30;
  private static final long WAITS = 100;

  private final SplittableRandom random = new SplittableRandom(SEED);

  /** One stream, and what became of its messages. */
  private final class Model {
    final VersionGuardPolicy rule;
    final List<KeyNumber> sent = new ArrayList<>();
    final TreeSet<Long> voided = new TreeSet<>();
    final TreeSet<Long> lost = new TreeSet<>();
    final List<Long> applied = new ArrayList<>();
    VersionGuardKeyState state = VersionGuardKeyState.NEW;
    long now = 1;

    Model(boolean acceptsHoles) {
      rule =
          new VersionGuardPolicy(
              VersionGuardPolicy.EpochMode.SEPARATE_COUNTERS, false, WAITS, acceptsHoles);
    }

    /**
     * Some numbers are never used, which the next message announces; some of those come all the
     * same.
     */
    void send(boolean losses) {
      long number = 0;
      while (number < LENGTH) {
        long given = random.nextInt(5) == 0 ? random.nextLong(1, 3) : 0;
        for (long n = number + 1; n <= number + given; n++) {
          voided.add(n);
          if (random.nextInt(3) == 0) {
            sent.add(new KeyNumber(n, 0, false));
          }
        }
        number += given + 1;
        KeyNumber next = new KeyNumber(number, given, false);
        if (losses && random.nextInt(10) == 0) {
          lost.add(number);
          for (long n = number - given; n < number; n++) {
            lost.add(n); // its void is not announced
          }
        } else {
          sent.add(next);
        }
      }
    }

    /** Whether it is settled: it took effect, or never will. */
    boolean deliver(KeyNumber number) {
      Decision step = rule.decide(state, number, 1, now, true, NumberRanges.NONE);
      switch (step.verdict()) {
        case APPLY, APPLY_PAST_HOLE -> {
          if (random.nextInt(4) == 0) {
            return false; // its handler fails, so nothing is committed
          }
          took(number.sequence(), step);
        }
        case NUMBER_USED -> assertTrue(applied.contains(number.sequence()), this::reported);
        case LATE -> {
          assertTrue(!applied.contains(number.sequence()), this::reported);
          assertTrue(number.sequence() < state.lastNumber(), this::reported);
        }
        case WAIT, MISSING -> {
          state = step.nextState();
          return false;
        }
        default -> throw new AssertionError(reported());
      }
      return true;
    }

    private void took(long number, Decision step) {
      long before = applied.isEmpty() ? 0 : applied.getLast();
      assertTrue(number > before, () -> number + " twice or late: " + reported());
      for (long n = before + 1; n < number; n++) {
        long hole = n;
        boolean explained = voided.contains(n) || rule.skipsMissingNumbersAfterWait();
        assertTrue(explained, () -> hole + " was passed over: " + reported());
      }
      applied.add(number);
      state = VersionStateText.copy(step.nextState());
    }

    String reported() {
      return "seed " + SEED + ", sent " + sent + ", applied " + applied + ", state " + state;
    }
  }

  /** As a database keeps it. */
  private static final class VersionStateText {
    static VersionGuardKeyState copy(VersionGuardKeyState state) {
      return new VersionGuardKeyState(
          state.epoch(),
          state.lastNumber(),
          NumberRanges.parse(state.skippedNumbers().format()),
          state.lowestWaitingNumber(),
          state.highestWaitingNumber(),
          state.waitingSinceMillis());
    }
  }

  /** In any order, each of them once and again, until nothing changes. */
  private void deliverAll(Model model) {
    List<KeyNumber> open = new ArrayList<>(model.sent);
    for (int turn = 0; turn < 100 * LENGTH && !open.isEmpty(); turn++) {
      model.now += random.nextLong(3);
      KeyNumber number = open.get(random.nextInt(Math.min(open.size(), 6)));
      boolean settled = model.deliver(number);
      if (settled) {
        open.remove(number);
      }
      if (random.nextInt(4) == 0) {
        model.deliver(model.sent.get(random.nextInt(model.sent.size())));
      }
    }
  }

  @Test
  void withoutLossesAllTakeEffectOnceAndInOrder() {
    for (int stream = 0; stream < STREAMS; stream++) {
      Model model = new Model(false);
      model.send(false);
      deliverAll(model);
      for (KeyNumber number : model.sent) {
        boolean may = model.voided.contains(number.sequence());
        assertTrue(may || model.applied.contains(number.sequence()), model::reported);
      }
    }
  }

  @Test
  void whereNumbersAreLostNothingBehindThemTakesEffect() {
    for (int stream = 0; stream < STREAMS; stream++) {
      Model model = new Model(false);
      model.send(true);
      deliverAll(model);
      long end = model.lost.stream().filter(n -> !model.voided.contains(n)).findFirst().orElse(99L);
      assertTrue(model.applied.stream().allMatch(n -> n < end), model::reported);
    }
  }

  @Test
  void whereHolesAreAcceptedAllThatCameTakeEffectOrAreReportedAsLate() {
    for (int stream = 0; stream < STREAMS; stream++) {
      Model model = new Model(true);
      model.send(true);
      deliverAll(model);
      long now = model.now;
      for (int round = 0; round < 3 * LENGTH; round++) {
        model.now += WAITS;
        model.sent.forEach(number -> model.deliver(number));
      }
      assertTrue(model.now > now);
      TreeSet<Long> applied = new TreeSet<>(model.applied);
      assertEquals(applied.size(), model.applied.size(), model::reported);
      KeyNumber highest = model.sent.getLast();
      assertTrue(applied.contains(highest.sequence()), model::reported);
      for (KeyNumber number : model.sent) {
        boolean late = model.state.skippedNumbers().contains(number.sequence());
        assertTrue(late != applied.contains(number.sequence()), model::reported);
      }
    }
  }
}
