// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.acceptance;

import static io.bowline.examples.acceptance.ShopService.DEAD_LETTERS;
import static io.bowline.examples.acceptance.ShopService.RECEIPTS_GROUP;
import static io.bowline.examples.acceptance.ShopService.TOPIC;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.examples.beans.BeanService;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.LocalRocket;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The plain-Java example, the command line and the console go through one day, with the same code
 * and the default settings on each broker.
 */
@Tag("long")
final class SameDayIT {
  private static final List<String> USERS =
      IntStream.range(0, 20).mapToObj(i -> "user-" + i).toList();
  private static final String WITHOUT_ACCOUNT = "ada";
  private static final String WITHOUT_MAIL_ADDRESS = "bert";

  private static final Pattern NOTHING = Pattern.compile("(?!)");
  private static final Pattern FAILED_ORDER =
      Pattern.compile("in group \\S+ (failed and is tried again|was dead-lettered)");
  private static final Pattern OUTAGE =
      Pattern.compile(
          String.join(
              "|",
              "Lost the connection to",
              "Cannot (connect to|receive for|commit the offsets of)",
              "Lost lanes of",
              "lanes \\S.* lost;",
              "is paused, since its sends fail",
              "as after a crash of the broker"));

  /** RocketMQ may deliver a lane's first messages out of order: see the comparison. */
  private static final String UNCHECKED_FIRST_MESSAGES = "had not arrived when checking began";

  @TempDir private Path folder;
  private final List<ShopProcess> services = new ArrayList<>();
  private final List<String> unexpectedWarnings = new ArrayList<>();
  private final ShopLedger ledger = new ShopLedger();

  @SuppressWarnings("NullAway.Init") // each test begins by starting its own
  private BrokerServer broker;

  SameDayIT() throws SQLException {}

  @AfterEach
  void close() {
    services.forEach(ShopProcess::close);
    ledger.close();
    broker.close();
  }

  @Test
  void onKafka() throws Exception {
    liveTheDay(LocalKafka.startNew());
  }

  @Test
  void onRabbitMq() throws Exception {
    liveTheDay(LocalRabbit.startNewest());
  }

  @Test
  void onRocketMq() throws Exception {
    liveTheDay(LocalRocket.startNew());
  }

  private void liveTheDay(BrokerServer emptyBroker) throws Exception {
    broker = emptyBroker;
    for (String user : USERS) {
      ledger.openAccount(user);
      ledger.addMailAddress(user);
    }

    ShopProcess first = startService();
    first.awaitHealthUp();
    placeTrades(3);
    awaitEffects(first);
    allowWarnings("the start", NOTHING);

    repairTwoFailingOrders(first);
    allowWarnings("the failing orders", FAILED_ORDER);

    ShopProcess second = killDuringOrdersAndReplace(first);
    allowWarnings("the kill", NOTHING);

    ShopProcess third = restartBrokerWhileAServiceStarts(second);
    allowWarnings("the outage", OUTAGE);

    second.stop();
    third.stop();
    allowWarnings("the shutdown", NOTHING);
    assertAll(
        ledger::assertEachEffectOnceAndInOrder,
        () -> assertEquals("", String.join("\n", unexpectedWarnings)));
  }

  /**
   * Each group fails one order that the other handles. The replay from the command line reaches
   * both groups, so an inbox has to skip it.
   */
  private void repairTwoFailingOrders(ShopProcess service) throws Exception {
    ledger.addMailAddress(WITHOUT_ACCOUNT);
    ledger.openAccount(WITHOUT_MAIL_ADDRESS);
    ledger.placeTrade(WITHOUT_ACCOUNT);
    String withoutReceipt = ledger.placeTrade(WITHOUT_MAIL_ADDRESS);
    String address = broker.address();
    try (Operator operator = new Operator(address, "--store", ledger.address, "--allow-changes")) {
      Patience.until(
          "both are dead letters",
          () -> service.countLogged("was dead-lettered") == 2,
          service::askHealth);
      String id = findMessageId(withoutReceipt);

      ledger.addMailAddress(WITHOUT_MAIL_ADDRESS);
      String page = operator.open("dead-letters", RECEIPTS_GROUP);
      String ofGroup = "[^\"]*" + RECEIPTS_GROUP;
      if (showsOnlyByDelivery()) {
        page = operator.follow(page, "/dead-letters/causes" + ofGroup, "no mail address");
      }
      String list = operator.follow(page, "/dead-letters/list" + ofGroup, id);
      operator.submit(operator.submit(list, "/dead-letters/replay", "/confirm"), "/confirm", "");
    }
    ledger.openAccount(WITHOUT_ACCOUNT);
    Operator.run(
        0,
        "dead-letters",
        List.of("replay", address, DEAD_LETTERS, BeanService.GROUP, "--all", "--all-groups"));
    awaitEffects(service);
  }

  /** RabbitMQ shows a message only by delivering it: see the comparison of the brokers. */
  private boolean showsOnlyByDelivery() {
    return broker instanceof LocalRabbit;
  }

  /** Finds a trade that only the bean service has applied, and returns the id of its message. */
  private String findMessageId(String trade) throws Exception {
    List<String> arguments = new ArrayList<>(List.of(broker.address(), TOPIC.topic()));
    arguments.addAll(List.of("--text", trade, "--store", ledger.address));
    if (showsOnlyByDelivery()) {
      arguments.add("--join");
    }
    String found = Operator.run(showsOnlyByDelivery() ? 1 : 0, "find", arguments);
    Matcher applied =
        Pattern.compile("(\\S+) +\\S+ +" + BeanService.GROUP + " +APPLIED").matcher(found);
    assertTrue(applied.find(), found);
    String id = applied.group(1);
    assertTrue(
        found.matches("(?s).*" + id + " +\\S+ +" + RECEIPTS_GROUP + " +DEAD_LETTER.*"), found);
    return id;
  }

  private ShopProcess killDuringOrdersAndReplace(ShopProcess service) throws Exception {
    int before = ledger.countDeductions();
    while (ledger.countDeductions() < before + USERS.size()) {
      placeTrades(1);
    }
    service.close();
    placeTrades(1);
    ShopProcess replacement = startService();
    awaitEffects(replacement);
    return replacement;
  }

  private ShopProcess restartBrokerWhileAServiceStarts(ShopProcess running) throws Exception {
    broker.kill();
    placeTrades(2);
    ShopProcess starting = startService();
    broker.start();
    placeTrades(2);
    awaitEffects(running);
    running.awaitHealthUp();
    starting.awaitHealthUp();
    placeTrades(1);
    awaitEffects(starting);
    return starting;
  }

  private ShopProcess startService() throws Exception {
    Path log = folder.resolve("service-" + services.size() + ".log");
    ShopProcess service = new ShopProcess(broker.address(), ledger.address, log);
    services.add(service);
    return service;
  }

  private void placeTrades(int perUser) throws Exception {
    for (int i = 0; i < perUser * USERS.size(); i++) {
      ledger.placeTrade(USERS.get(i % USERS.size()));
    }
  }

  private void awaitEffects(ShopProcess service) {
    Patience.until(
        "each trade has its deduction and its receipt",
        () -> ledger.countMissingEffects() == 0,
        () -> ledger.countMissingEffects() + " are missing; " + service.askHealth());
  }

  /** Notes the warnings since the last call that this step does not explain. */
  private void allowWarnings(String step, Pattern expected) {
    services.stream()
        .flatMap(service -> service.takeWarnings().stream())
        .filter(line -> !expected.matcher(line).find())
        .filter(line -> !(broker instanceof LocalRocket && line.contains(UNCHECKED_FIRST_MESSAGES)))
        .forEach(line -> unexpectedWarnings.add("During " + step + ": " + line));
  }
}
