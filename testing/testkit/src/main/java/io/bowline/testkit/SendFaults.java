// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.producer.Order;
import io.bowline.producer.Outcome;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendReport;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.engine.SendLedger;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.testkit.engine.broker.SampleMessages;
import io.bowline.testkit.engine.scenario.SendScenario;
import io.bowline.testkit.engine.scenario.SendScenario.KeySettings;
import io.bowline.testkit.engine.scenario.SentMessageReader;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests producers while the broker and the network fail: Bowline's own producer with the transport
 * under test on a real broker. At the end of each test, the topic is read by another connection and
 * compared with the {@link SendLedger}.
 *
 * <pre>{@code
 * final class KafkaSendFaultsIT extends SendFaults {
 *   @Override
 *   protected BrokerFixture broker() {
 *     return BrokerFixture.of(Servers.kafka());
 *   }
 * }
 * }</pre>
 *
 * <p>Tests are skipped if the fixture does not support the {@link FaultKind}. The random seed for
 * faults and keys is printed; {@code -Dbowline.seed=…} repeats it. With {@code -Dbowline.long=true}
 * the longest test has {@value #LONG_FAULTS} faults in {@value #LONG_SENDS} sends instead of
 * {@value #FAULTS} in {@value #SENDS}.
 */
@ExtendWith(Seed.class)
public abstract class SendFaults extends FaultConformance {
  private static final int LONG_FAULTS = 20;
  private static final int LONG_SENDS = 100_000;
  private static final int LONG_SENDS_PER_SECOND = 1_000;
  private static final int FAULTS = 4;
  private static final int SENDS = 5_000;
  private static final int SENDS_PER_SECOND = 300;

  /** How many messages are sent at once just before a fault, so that it affects many. */
  private static final int BURST_MESSAGES = 200;

  private static final int LANES = 4;
  private static final int MANY_KEYS = 1_000;

  /** Few enough keys that several messages of each are in flight at once. */
  private static final int FEW_KEYS = 20;

  private static final long[] REGRESSION_SEEDS = {
    35_701_047_190_119L, // on Kafka: the broker is killed twice in a row
  };

  /** Lets a subclass run these tests against its broker. */
  protected SendFaults() {}

  /**
   * Returns the producer unchanged. The kit's own tests override this method to substitute a faulty
   * producer.
   */
  ReliableProducer decorateProducer(ReliableProducer healthy) {
    return healthy;
  }

  /** The confirm timeout: 5 s. */
  private Duration confirmTimeout() {
    return Duration.ofSeconds(5).dividedBy(faultDurationDivisor());
  }

  /**
   * Raises a rate of sends per second by the same factor by which fault durations are shortened.
   */
  private int scaledSendRate(int perSecond) {
    return perSecond * faultDurationDivisor();
  }

  /** Starts a scenario whose sends have no practical deadline. */
  private SendScenario newScenario(Order order) {
    return newScenario(order, fixture().patience().multipliedBy(2));
  }

  /**
   * Returns the confirm timeout for a send order. In pipelined order it must outlast a fault, since
   * a message that times out may be overtaken by later ones that have not timed out yet.
   */
  private Duration confirmTimeout(Order order) {
    return order == Order.STRICT
        ? confirmTimeout()
        : Duration.ofMinutes(1).dividedBy(faultDurationDivisor());
  }

  private SendScenario newScenario(Order order, Duration deadline) {
    return newScenario(order, deadline, seed());
  }

  private SendScenario newScenario(Order order, Duration deadline, long seed) {
    printSeed();
    TopicAndGroups place = env().createTopic(LANES);
    TransportConfig config = configThroughProxy().confirmTimeout(confirmTimeout(order));
    Transport transport = env().connect(config);
    Assumptions.assumeTrue(
        order == Order.STRICT || transport.keepsPipelinedOrder(),
        "Nothing to show: with this transport every order is strict");
    boolean several = order == Order.PIPELINED || transport.keepsStrictOrder();
    int keys = several ? FEW_KEYS : MANY_KEYS;
    ProducerBuilder builder =
        new ProducerBuilder(new Connected(transport, config, _ -> {}), "send-faults")
            .order(order)
            .deadline(deadline)
            .maxBlock(fixture().patience());
    return new SendScenario(
        env(),
        place,
        decorateProducer(builder.open()),
        new KeySettings(keys, seed, several ? Order.PIPELINED : Order.STRICT));
  }

  private void closeAndVerifyLedger(SendScenario scenario) {
    scenario.closeAndVerifyLedger(new SentMessageReader(env(), fixture()), fixture().patience());
  }

  private void closeAndAssertAllConfirmed(SendScenario scenario) {
    scenario.awaitAllCompleted(fixture().patience().multipliedBy(3));
    closeAndVerifyLedger(scenario);
    assertEquals(
        scenario.ledger().calls(), scenario.ledger().count(Outcome.CONFIRMED), "confirmed");
  }

  /** Sends before, during and after the fault; all are confirmed in the end. */
  private void assertSendsSurvive(FaultKind kind, Order order) {
    BrokerFault fault = faultOrSkip(kind);
    SendScenario scenario = newScenario(order);
    scenario.allowSendsUpTo(500);
    scenario.startSending(1_500, scaledSendRate(500));
    scenario.awaitConfirmed(200);
    scenario.send(BURST_MESSAGES);
    fault.strike();
    int before = scenario.ledger().calls();
    scenario.allowSendsUpTo(1_500);
    scenario.awaitSendCalls(Math.min(before + 1, 1_500)); // so that some are sent during the fault
    letTimePass(faultDuration());
    fault.heal();
    scenario.awaitSendCalls(1_500);
    closeAndAssertAllConfirmed(scenario);
  }

  @Test
  @Tag("long")
  final void aKilledBrokerCostsNoOutcome() {
    assertSendsSurvive(FaultKind.KILLED, Order.STRICT);
  }

  @Test
  @Tag("long")
  final void aPauseWithinTheDeadlineCostsNoConfirmation() {
    assertSendsSurvive(FaultKind.PAUSED, Order.STRICT);
  }

  @Test
  @Tag("long")
  final void aKilledBrokerKeepsPipelinedOrder() {
    assertSendsSurvive(FaultKind.KILLED, Order.PIPELINED);
  }

  @Test
  @Tag("long")
  final void aPauseKeepsPipelinedOrder() {
    assertSendsSurvive(FaultKind.PAUSED, Order.PIPELINED);
  }

  @Test
  @Tag("long")
  final void cutConnectionsKeepPipelinedOrder() {
    assertSendsSurvive(FaultKind.CUT, Order.PIPELINED);
  }

  @Test
  @Tag("long")
  final void cutConnectionsAreMadeAgain() {
    assertSendsSurvive(FaultKind.CUT, Order.STRICT);
  }

  @Test
  @Tag("long")
  final void aSilentNetworkWithinTheDeadlineCostsNoConfirmation() {
    assertSendsSurvive(FaultKind.SILENT, Order.STRICT);
  }

  @Test
  @Tag("long")
  final void anUnreachableBrokerIsReachedAgain() {
    assertSendsSurvive(FaultKind.UNREACHABLE, Order.STRICT);
  }

  @Test
  @Tag("long")
  final void aPausePastTheDeadlineEndsEveryFutureInTime() {
    BrokerFault fault = faultOrSkip(FaultKind.PAUSED);
    Duration deadline = confirmTimeout().multipliedBy(2);
    SendScenario scenario = newScenario(Order.STRICT, deadline);
    scenario.send(300);
    scenario.awaitAllCompleted(fixture().patience());
    fault.strike();
    int confirmed = scenario.ledger().count(Outcome.CONFIRMED);
    scenario.send(300);
    scenario.awaitAllCompleted(fixture().patience());
    assertEquals(
        confirmed, scenario.ledger().count(Outcome.CONFIRMED), "confirmed without the broker");
    fault.heal();
    scenario.sendUntilConfirmed(confirmed + 100);
    scenario.awaitAllCompleted(fixture().patience());
    closeAndVerifyLedger(scenario);
  }

  /**
   * Checks that a stored message is not reported as unstored when its connection is cut before the
   * confirm. The test uses the transport directly, since a producer's retry would hide a wrong
   * result.
   */
  @Test
  final void aSendThatIsCutAfterItsWriteIsNotReportedAsUnstored() {
    BrokerFault fault = faultOrSkip(FaultKind.CUT_BEFORE_ANSWER);
    TopicAndGroups place = env().createTopic(1);
    Transport transport = env().connect(configThroughProxy());
    RecordingGroupMember reader = env().startAcceptingMember(place);
    env().awaitTexts(reader, env().sendUntilConfirmed(transport, place, 0, "warm"));
    fault.strike();
    var cut = transport.send(SampleMessages.message(place.topic(), 0, "cut"));
    // The message may never arrive, since a client that first needs another answer from the
    // broker does not write it.
    env().becomesTrueWithin(confirmTimeout(), () -> reader.countArrivals("cut") > 0);
    fault.heal();
    if (!env().awaitWhetherConfirmed(cut) && env().awaitFailure(cut).verdict() != Verdict.UNKNOWN) {
      env().awaitTexts(reader, env().sendUntilConfirmed(transport, place, 0, "later"));
      assertEquals(
          0,
          reader.countArrivals("cut"),
          "deliveries after the verdict " + env().awaitFailure(cut).verdict());
    }
  }

  @Test
  final void aCutBeforeTheAnswerMakesDuplicatesAtMost() {
    assertSurvivesCutsBeforeAnswers(Order.STRICT);
  }

  @Test
  @Tag("long")
  final void aCutBeforeTheAnswerKeepsPipelinedOrder() {
    assertSurvivesCutsBeforeAnswers(Order.PIPELINED);
  }

  private void assertSurvivesCutsBeforeAnswers(Order order) {
    BrokerFault fault = faultOrSkip(FaultKind.CUT_BEFORE_ANSWER);
    SendScenario scenario = newScenario(order);
    scenario.send(100);
    scenario.awaitConfirmed(100);
    for (int round = 1; round <= 3; round++) {
      long dropped = bytesDroppedByProxy();
      fault.strike();
      scenario.send(100);
      letTimePass(faultDuration());
      fault.heal();
      scenario.awaitConfirmed(100 + 100 * round);
      assertTrue(
          fixture().proxied().isEmpty() || bytesDroppedByProxy() > dropped,
          "no answer was dropped");
    }
    closeAndAssertAllConfirmed(scenario);
  }

  private long bytesDroppedByProxy() {
    return fixture().proxied().map(way -> way.proxy().dropped()).orElse(0L);
  }

  @Test
  @Tag("long")
  final void aHalfOpenConnectionIsNoticed() {
    BrokerFault fault = faultOrSkip(FaultKind.HALF_OPEN);
    SendScenario scenario = newScenario(Order.STRICT);
    scenario.send(100);
    scenario.awaitConfirmed(100);
    fault.strike();
    scenario.send(100);
    scenario.awaitConfirmed(200);
    fault.heal();
    scenario.send(100);
    closeAndAssertAllConfirmed(scenario);
  }

  @Test
  @Tag("long")
  final void closingMidFaultReportsWhatTheFuturesSay() {
    BrokerFault fault = faultOrSkip(FaultKind.PAUSED);
    SendScenario scenario = newScenario(Order.STRICT);
    scenario.send(100);
    scenario.awaitConfirmed(100);
    fault.strike();
    scenario.send(200);
    SendReport report =
        env()
            .callExpectingNoBlock(
                "Closing in mid-fault",
                fault::heal,
                () -> scenario.closeProducer(confirmTimeout()));
    scenario.awaitAllCompleted(Duration.ZERO);
    assertEquals(100, report.confirmed(), "confirmed without the broker");
    fault.heal();
    closeAndVerifyLedger(scenario);
  }

  @Test
  final void manyFaultsInARowCostNoOutcome() {
    for (long seed : Seed.series(1, REGRESSION_SEEDS)) {
      assertSurvivesManyFaults(Order.STRICT, seed);
    }
  }

  @Test
  final void manyFaultsInARowKeepPipelinedOrder() {
    assertSurvivesManyFaults(Order.PIPELINED, seed());
  }

  private void assertSurvivesManyFaults(Order order, long seed) {
    boolean longer = isLongRun() && seed == seed();
    int faults = longer ? LONG_FAULTS : FAULTS;
    int sends = longer ? LONG_SENDS : SENDS;
    List<FaultKind> kinds =
        Arrays.stream(FaultKind.values())
            .filter(kind -> fixture().fault(kind).isPresent())
            .toList();
    Assumptions.assumeFalse(kinds.isEmpty(), "nothing of this broker can be broken");
    Random random = new Random(seed);
    SendScenario scenario = newScenario(order, fixture().patience().multipliedBy(2), seed);
    scenario.startSending(sends, scaledSendRate(longer ? LONG_SENDS_PER_SECOND : SENDS_PER_SECOND));
    int share = sends / (faults + 1);
    for (int i = 0; i < faults; i++) {
      scenario.allowSendsUpTo(i * share + share / 2);
      scenario.awaitSendCalls(i * share + share / 4);
      injectAndHeal(kinds.get(random.nextInt(kinds.size())), random, scenario, (i + 1) * share);
    }
    scenario.allowSendsUpTo(sends);
    scenario.awaitSendCalls(sends);
    scenario.awaitAllCompleted(fixture().patience().multipliedBy(3));
    closeAndVerifyLedger(scenario);
    System.out.printf(
        "[bowline] %s, seed %d: %s%n", getClass().getSimpleName(), seed, scenario.ledger());
    int confirmed = scenario.ledger().count(Outcome.CONFIRMED);
    assertTrue(confirmed > sends / 2, "only " + confirmed + " of " + sends + " were confirmed");
  }

  /**
   * Injects a fault for a random time of up to {@link #faultDuration}, and ends it. In half of the
   * calls, at random, it then waits until another send is confirmed.
   */
  private void injectAndHeal(
      FaultKind kind, Random random, SendScenario scenario, int allowedSends) {
    long nanos = (long) (faultDuration().toNanos() * random.nextDouble());
    boolean thenGoesOn = random.nextBoolean();
    System.out.printf(
        "[bowline] %s for %d ms after %s%n", kind, nanos / 1_000_000, scenario.ledger());
    BrokerFault fault = faultOrSkip(kind);
    scenario.send(BURST_MESSAGES);
    fault.strike();
    scenario.allowSendsUpTo(allowedSends);
    letTimePass(Duration.ofNanos(nanos));
    fault.heal();
    if (thenGoesOn) {
      scenario.awaitAnotherConfirmed();
    }
  }
}
