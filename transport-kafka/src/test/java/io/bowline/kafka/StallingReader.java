// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.testkit.Patience;
import io.bowline.transport.Delivery;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * Reads a backlog whose lanes stall one after another, all but the last, and then reads the rest.
 * It fails unless each message arrives once and in order. A program, to run with a small heap.
 */
final class StallingReader {
  private static final int ROOM = 60;

  /** One of so many deliveries stays in memory, as those of a failing key do. */
  private static final int KEPT = 200;

  private final Member member;
  private final int messages;
  private final int[] next;
  private final List<Delivery> kept = new ArrayList<>();

  StallingReader(Member member, int lanes, int messages) {
    this.member = member;
    this.messages = messages;
    this.next = new int[lanes];
  }

  /** The arguments are address, group protocol, topic, lanes, and messages of each lane. */
  public static void main(String[] arguments) {
    // 500 is the default under a consumer's own bound, which is larger than that of a Member.
    var config =
        Patience.config(arguments[0])
            .properties(Map.of("group.protocol", arguments[1], "max.poll.records", "500"));
    try (Transport transport = Transports.open(config);
        Member member = new Member(transport, arguments[2], arguments[2] + "-g")) {
      new StallingReader(member, Integer.parseInt(arguments[3]), Integer.parseInt(arguments[4]))
          .run();
    }
  }

  void run() {
    int last = next.length - 1;
    read(lane -> (int) ((long) messages * lane / last));
    read(_ -> messages);
    kept.forEach(member.subscription::accept);
  }

  private void read(IntUnaryOperator stallsAt) {
    IntUnaryOperator room = lane -> Math.min(ROOM, stallsAt.applyAsInt(lane) - next[lane]);
    Patience.until(
        "the lanes with room are read",
        () -> {
          while (IntStream.range(0, next.length).map(room).sum() > 0) {
            List<Delivery> some = member.subscription.poll(1_000, room, Duration.ofMillis(500));
            if (some.isEmpty()) {
              return false;
            }
            some.forEach(delivery -> check(delivery, room));
          }
          return true;
        },
        () -> Arrays.toString(next));
  }

  private void check(Delivery delivery, IntUnaryOperator room) {
    int lane = delivery.lane();
    if (room.applyAsInt(lane) == 0 || Long.parseLong(delivery.position()) != next[lane]++) {
      throw new AssertionError(delivery + " is not next: " + Arrays.toString(next));
    }
    if (next[lane] % KEPT == 0) {
      kept.add(delivery);
    } else {
      member.subscription.accept(delivery);
    }
  }
}
