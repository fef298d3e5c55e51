// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Seed;
import io.bowline.message.Message;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.producer.Outcome;
import io.bowline.producer.engine.send.SendAttemptTracker;
import io.bowline.retry.Retry;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Random histories of a key whose numbers a store hands out to several producers: refused, unknown,
 * held back and crashed sends, numbers of others between, producers that forget the key. Who reads
 * one producer by the rules of docs/internals/wire-format.md misses nothing, since nothing is lost.
 */
@ExtendWith(Seed.class)
class KeySequencePropertiesTest {
  private static final boolean LONG = Boolean.getBoolean("bowline.long");
  private static final int HISTORIES = LONG ? 200_000 : 2_000;
  private static final int STEPS = 40;
  private static final long SEED = Seed.value();
  private static final KeySendSettings RULES = new KeySendSettings(1, true);

  /** Reads the numbers of one producer, as a consumer does. */
  private static final class Reader {
    final Set<Long> missing = new TreeSet<>();
    private long expected;

    void arrived(KeyNumber number) {
      long sequence = number.sequence();
      if (expected > 0 && !number.first()) {
        for (long absent = expected; absent < sequence; absent++) {
          missing.add(absent);
        }
      }
      missing.remove(sequence);
      for (long reported = number.firstVoided(); reported <= number.lastVoided(); reported++) {
        missing.remove(reported);
      }
      expected = Math.max(expected, sequence + 1);
    }
  }

  /** One of several producers of the source. */
  private static final class Writer {
    final Reader reader = new Reader();
    KeySendQueue queue = new KeySendQueue(0, RULES);
  }

  private final SplittableRandom random = new SplittableRandom(SEED);
  private final List<String> trace = new ArrayList<>();
  private long drawn;

  private void play() {
    trace.clear();
    drawn = 0;
    List<Writer> writers = List.of(new Writer(), new Writer());
    for (int step = 0; step < STEPS; step++) {
      int who = random.nextInt(10) < 8 ? 0 : 1;
      drawn++;
      trace.add(who + " draws " + drawn);
      step(writers.get(who), random.nextInt(12));
    }
    for (Writer writer : writers) {
      assertEquals(Set.of(), writer.reader.missing, () -> "seed " + SEED + ": " + trace);
    }
  }

  private void step(Writer writer, int chance) {
    switch (chance) {
      case 0 -> trace.add("and dies, or never hears of it");
      case 1 -> {
        trace.add("and forgets the key");
        writer.queue = new KeySendQueue(0, RULES);
      }
      case 2 -> {
        trace.add("and it never has its turn");
        writer.queue.discardUnsent(admitted(writer.queue));
      }
      default -> send(writer, chance);
    }
  }

  private LaneSend admitted(KeySendQueue queue) {
    LaneSend send =
        new LaneSend(Message.to("t").key("k"), "id", new SendAttemptTracker(Retry.forever(), 0), 0);
    send.keySequence = drawn;
    assertFalse(queue.isNumberTooLow(send));
    assertTrue(queue.startOrEnqueue(send));
    return send;
  }

  private void send(Writer writer, int chance) {
    KeySendQueue queue = writer.queue;
    LaneSend send = admitted(queue);
    queue.assignNumber(send);
    KeyNumber number = send.keyNumber;
    assertTrue(number != null);
    assertEquals(drawn, number.sequence());
    queue.decrementInFlight();
    if (chance == 3) {
      trace.add("and it is refused");
      queue.releaseNumber(send, Outcome.REJECTED);
    } else if (chance == 4 || chance == 5) {
      trace.add("and it ends unknown" + (chance == 5 ? ", stored" : ""));
      queue.releaseNumber(send, Outcome.UNKNOWN);
      if (chance == 5) {
        writer.reader.arrived(number);
      }
    } else {
      assertFalse(queue.recordConfirm(number));
      writer.reader.arrived(number);
    }
  }

  @Test
  void withoutALossNoNumberIsMissed() {
    for (int i = 0; i < HISTORIES; i++) {
      play();
    }
  }
}
