// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.Order;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.engine.broker.Environment.Place;
import io.bowline.transport.Connected;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The messages of one topic, numbered for each key, and how many of them have been handled. Sent by
 * the test's thread, and handled by any.
 */
public final class Traffic {
  public static final int LANES = 3;

  /** The most sends without a result. */
  private static final int AT_ONCE = 500;

  private final Environment env;
  private final Place place;
  private final ReliableProducer producer;
  private final Map<String, Integer> sent = new HashMap<>();
  private final Map<String, Integer> handled = new HashMap<>();
  private final List<String> early = new ArrayList<>();
  private long progress;

  public Traffic(Environment env, Connected broker) {
    this.env = env;
    this.place = env.place(LANES);
    this.producer = new ProducerBuilder(broker, "shop").order(Order.PIPELINED).open();
    env.atEnd(producer::close);
  }

  public Place place() {
    return place;
  }

  /** This many keys of a lane that begin with this name; the same at each call. */
  public static List<String> keys(String name, int lane, int count) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> name + "-" + i)
        .filter(key -> laneOf(key) == lane)
        .limit(count)
        .toList();
  }

  static int laneOf(String key) {
    return Lanes.of(key, LANES);
  }

  /** Sends a run of this length for one key after the other, and waits for the receipts. */
  public void sendRuns(List<String> keys, int length) {
    // The producer may interleave keys that it has at the same time.
    keys.forEach(key -> send(Collections.nCopies(length, key)));
  }

  /** Sends this many messages to a lane, with 20 keys in turn, and waits for the receipts. */
  public void sendSpread(int lane, int count) {
    List<String> keys = keys("spread", lane, 20);
    send(IntStream.range(0, count).mapToObj(i -> keys.get(i % keys.size())).toList());
  }

  private void send(List<String> keys) {
    for (int from = 0; from < keys.size(); from += AT_ONCE) {
      List<Message> messages =
          keys.subList(from, Math.min(keys.size(), from + AT_ONCE)).stream()
              .map(this::next)
              .toList();
      assertEquals(List.of(), producer.sendAll(messages).join().unconfirmed());
    }
  }

  private synchronized Message next(String key) {
    int number = sent.merge(key, 1, Integer::sum);
    return Message.to(place.topic()).key(key).text(Integer.toString(number));
  }

  /** Counts a message as handled. A redelivery is allowed, and is not counted. */
  public synchronized void handle(Received message) {
    String key = message.key().orElseThrow();
    int number = Integer.parseInt(message.text());
    int before = handled.getOrDefault(key, 0);
    if (number > before + 1) {
      early.add(key + ": " + number + " after " + before);
    }
    if (number > before) {
      handled.put(key, number);
      progress++;
    }
  }

  /** The numbers of messages that have not been handled, for those of these keys that have any. */
  public synchronized Map<String, Integer> left(Predicate<String> keys) {
    Map<String, Integer> left = new TreeMap<>();
    sent.forEach((key, count) -> left.put(key, count - handled.getOrDefault(key, 0)));
    left.entrySet().removeIf(one -> one.getValue() == 0 || !keys.test(one.getKey()));
    return left;
  }

  public static Predicate<String> ofLanes(IntPredicate lanes) {
    return key -> lanes.test(laneOf(key));
  }

  /** Waits until all messages of these keys are handled, and checks the order of each key. */
  public void awaitHandled(String what, Predicate<String> keys) {
    awaitHandled(what, keys, () -> {});
  }

  /** Waits for the messages, with a step that runs before each check. */
  public void awaitHandled(String what, Predicate<String> keys, Runnable step) {
    BooleanSupplier done = () -> left(keys).isEmpty();
    // The timeout starts again with each step of progress, since a backlog may be of any
    // length.
    while (!done.getAsBoolean()) {
      long before = progress();
      env.await(
          what + " to be handled",
          () -> {
            step.run();
            return progress() > before || done.getAsBoolean();
          },
          () -> "unhandled: " + left(keys));
      env.holdsWithin(
          Environment.SOON,
          () -> {
            step.run();
            return done.getAsBoolean();
          });
    }
    synchronized (this) {
      assertEquals(List.of(), early, "messages before an earlier one of their key");
    }
  }

  private synchronized long progress() {
    return progress;
  }
}
