// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.message.Lanes;
import io.bowline.message.Received;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.Connected;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** A consumer with a default breaker passes a backlog of orders to a partner that fails. */
final class PartnerScenario {
  private static final String ORDER_HEADER = "order";

  record Result(int handled, int deadLetters, String health) {}

  interface PartnerCall {
    void call(int order, Duration sinceStart) throws IOException;
  }

  private final VirtualTimeScheduler time;
  private final SimulationLedger ledger;
  private final SimulatedBroker broker;
  private final SimulatedMachine service;
  private final int orders;
  private Duration inboxDownFor = Duration.ZERO;
  private int handled;
  private int deadLetters;

  PartnerScenario(long seed, int orders, int bodyBytes) {
    this(seed, orders, bodyBytes, orders, 1);
  }

  PartnerScenario(long seed, int orders, int bodyBytes, int keys, int lanes) {
    this.orders = orders;
    time = new VirtualTimeScheduler(seed);
    ledger = new SimulationLedger(time);
    service = createMachine("service");
    broker = new SimulatedBroker(time, createMachine("broker"), ledger, BrokerFlaw.NONE);
    broker.createTopic(SimulatedBroker.TOPIC, lanes);
    broker.createTopic(SimulatedBroker.DEAD_LETTER_TOPIC, 1);
    byte[] body = new byte[bodyBytes];
    for (int i = 0; i < orders; i++) {
      String key = "k" + i % keys;
      ledger.recordSent("" + i, new SimulationLedger.SentMessage("shop", key, i));
      broker.store(
          new Outgoing(
              "" + i,
              SimulatedBroker.TOPIC,
              Lanes.of(key, lanes),
              key,
              Map.of(ORDER_HEADER, "" + i),
              body),
          false);
    }
    ledger.setMessageStoredListener(letter -> deadLetters += letter.key() == null ? 0 : 1);
  }

  private SimulatedMachine createMachine(String name) {
    return new SimulatedMachine(
        name, time, failure -> ledger.recordViolation("a thread ended by " + failure));
  }

  SteadyClock clock() {
    return service.newClock();
  }

  void useInboxThatIsDownFor(Duration outage) {
    inboxDownFor = outage;
  }

  /**
   * Runs until every order has ended, or for this long.
   *
   * @param accepts whether the partner accepts a call at this time since the start
   */
  Result play(
      Duration longest, UnaryOperator<ConsumerBuilder> settings, Predicate<Duration> accepts) {
    return play(
        longest,
        settings,
        (_, now) -> {
          if (!accepts.test(now)) {
            throw new ConnectException("on purpose");
          }
        });
  }

  Result play(Duration longest, UnaryOperator<ConsumerBuilder> settings, PartnerCall partner) {
    Handler handler =
        inboxDownFor.isZero()
            ? order -> callPartner(partner, order)
            : new ModelInbox(
                false,
                one -> callPartner(partner, one.getFirst()),
                () -> time.nowNanos() < inboxDownFor.toNanos());
    SimulatedFaultRates network = new SimulatedFaultRates(time);
    network.endFaults();
    Connected connected =
        new Connected(
                withLongerPolls(new SimulatedTransport(broker, service, network)),
                ProtectionScenario.CONFIG,
                _ -> {})
            .machine(service);
    ConsumerBuilder builder =
        new ConsumerBuilder(connected, SimulatedBroker.TOPIC, "group")
            .deadLetters(SimulatedBroker.DEAD_LETTER_TOPIC)
            .circuitBreaker(CircuitBreaker.after(10));
    List<ReliableConsumer> started = new ArrayList<>();
    try {
      service.start(() -> started.add(settings.apply(builder).start(handler)), "start");
      time.runUntil(() -> handled + deadLetters >= orders, longest);
      return new Result(handled, deadLetters, started.getFirst().health().reason());
    } finally {
      time.crash(service);
      time.crash(broker.machine());
    }
  }

  /** Hours of short, empty polls would take most of the simulation's time. */
  static Transport withLongerPolls(Transport client) {
    return Proxies.replacing(
        Transport.class,
        client,
        "subscribe",
        (_, subscribe) ->
            Proxies.replacing(
                Subscription.class,
                (Subscription) subscribe.call(),
                "poll",
                PartnerScenario::pollLonger));
  }

  private static Object pollLonger(Object[] values, Callable<Object> poll) throws Exception {
    Duration timeout = (Duration) values[values.length - 1];
    values[values.length - 1] = timeout.isZero() ? timeout : timeout.plusSeconds(1);
    return poll.call();
  }

  private void callPartner(PartnerCall partner, Received order) throws IOException {
    service.sleepInVirtualTime(time.randomDurationUpTo(200));
    partner.call(
        Integer.parseInt(Objects.requireNonNull(order.headers().get(ORDER_HEADER))),
        Duration.ofNanos(time.nowNanos()));
    handled++;
  }
}
