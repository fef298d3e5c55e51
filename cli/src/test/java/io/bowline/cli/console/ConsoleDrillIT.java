// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.bowline.cli.BillingIncident;
import io.bowline.cli.Main;
import io.bowline.cli.Shell;
import io.bowline.cli.TravellingOrders;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.ServerProcess;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.Servers;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Incidents that a real browser resolves in the console. The repairs run on Kafka, or on the
 * brokers that {@code -Dbowline.drill.broker=rabbitmq,rocketmq} names.
 */
@Tag("long")
final class ConsoleDrillIT {
  private static final Path SCREENSHOTS = Path.of("target", "screenshots");
  private static final int PHONE_WIDTH = 360;
  private static final Pattern LINK = Pattern.compile("http://127\\.0\\.0\\.1:\\d+/\\?token=\\w+");

  private final BillingIncident incident = new BillingIncident();

  /** A broker, and the database that is tried with it. */
  enum Setup {
    KAFKA,
    RABBITMQ,
    ROCKETMQ;

    String broker() {
      return switch (this) {
        case KAFKA -> Servers.kafka().address();
        case RABBITMQ -> Servers.rabbitmq().address();
        case ROCKETMQ -> Servers.rocketmq().address();
      };
    }

    String store() {
      return (this == RABBITMQ ? Servers.mariaDb() : Servers.postgres()).address();
    }

    /** Starts a console for a topic. RabbitMQ lists no groups without its management API. */
    String startConsole(
        ServerWorkspace folder, String topic, List<String> groups, String... options) {
      List<String> words = new ArrayList<>(List.of(broker(), topic));
      words.addAll(List.of(options));
      if (this == RABBITMQ) {
        groups.forEach(group -> words.add("--group=" + group));
      }
      return ConsoleDrillIT.startConsole(folder, words.toArray(String[]::new));
    }
  }

  static Stream<Setup> setups() {
    return Stream.of(System.getProperty("bowline.drill.broker", "kafka").split(",", -1))
        .map(name -> Setup.valueOf(name.toUpperCase(Locale.ROOT)));
  }

  @ParameterizedTest
  @MethodSource("setups")
  @Tag("each-broker")
  void threeCausesAreResolvedUnseenByTheOtherGroup(Setup setup) throws IOException {
    String address = setup.broker();
    try (ServerWorkspace folder = ServerWorkspace.create("console")) {
      Browser browser = new Browser(folder);
      incident.drill(
          address,
          () ->
              resolve(
                  browser,
                  setup,
                  setup.startConsole(
                      folder,
                      incident.topic,
                      List.of(incident.billing, incident.mailer),
                      "--dead-letters=" + incident.dead)));
      assertEquals(List.of(), browser.errors());
      assertEquals(Set.of("Cookie: null", "Referer: null"), sentToAnotherPort(browser));
    }
  }

  @Test
  void theSearchFindsAnOrderInEachPlaceAndLeadsToItsRepair() throws Exception {
    String address = Servers.kafka().address();
    try (ServerWorkspace folder = ServerWorkspace.create("search");
        TravellingOrders orders = new TravellingOrders(address, Servers.postgres().address())) {
      orders.travel();
      List<String> groups = orders.bowline.admin().groups(orders.topic);
      Browser browser = new Browser(folder);
      browser.open(
          startConsole(
              folder,
              address,
              orders.topic,
              "--dead-letters=" + orders.dead,
              "--store=" + orders.store));
      browser.type("//input[@name='q']", "Größe");
      browser.click("//button[.='Search']");
      browser.await("//summary[.='What was checked']");
      Map.of(
              "reminder", "scheduled",
              "unsent", "in the outbox",
              "new", "waiting",
              "late", "in the retry store",
              "bad-kept", "dead letter",
              "paid", "applied")
          .forEach((id, place) ->
              browser.await(
                  "//section[.//h2/span='%s'][.//pre='%s']//li//span[.='%s']"
                      .formatted(id, TravellingOrders.body(id), place)));
      assertEquals(0, browser.count("//pre//b | //*[.='Not checked']"), browser::text);
      assertEquals(groups, orders.bowline.admin().groups(orders.topic));
      browser.screenshot(SCREENSHOTS.resolve("search.png"));

      browser.click("//a[.='Open the letter']");
      browser.click("//button[.='Replay']");
      confirm(browser, "Replay", "1 message", "replayed");
      assertEquals(List.of(), browser.errors());
    }
  }

  @ParameterizedTest
  @MethodSource("setups")
  @Tag("each-broker")
  void parkedKeysAreCorrectedSkippedAndReleasedInOrder(Setup setup) throws Exception {
    try (ServerWorkspace folder = ServerWorkspace.create("keys");
        ParkedOrders orders = new ParkedOrders(setup.broker(), setup.store())) {
      Browser browser = new Browser(folder);
      browser.open(
          setup.startConsole(
              folder,
              orders.topic,
              List.of(orders.billing),
              "--dead-letters=" + orders.dead,
              "--store=" + setup.store()));
      browser.click("//nav/a[.='Keys']");
      browser.click("//td/a[.='anna']");
      browser.type("//main[@aria-busy='false']//textarea", "10");
      browser.click("//button[.='Correct']");
      confirm(browser, "Correct and retry 1 message?");
      orders.assertBilled("anna", "10", "11");

      browser.click("//td/a[.='bert']");
      browser.click("//button[.='Skip']");
      confirm(browser, "Skip 1 message?");
      orders.assertBilled("bert", "21");

      browser.click("//nav/a[.='Outbox']");
      browser.click("//tr[td='%s']/td/a[.='carl']".formatted(orders.topic));
      browser.click("//button[.='Retry']");
      confirm(browser, "Retry 2 messages?");
      orders.assertBilled("carl", "30", "31");

      openDeadLetters(browser, setup, orders.billing);
      browser.click("//a[.='1 dead letter']");
      browser.await("//td/a[.='bert-2O']");
      assertEquals(List.of(), browser.errors());
    }
  }

  @ParameterizedTest
  @MethodSource("setups")
  @Tag("each-broker")
  void oneGapIsRepairedForTwoGroupsOfWhichEachHandlesEveryMessageOnce(Setup setup)
      throws Exception {
    String address = setup.broker();
    String store = setup.store();
    try (ServerWorkspace folder = ServerWorkspace.create("gaps");
        LostOrders orders = new LostOrders(address, store)) {
      Browser browser = new Browser(folder);
      browser.open(
          setup.startConsole(
              folder, orders.topic, List.of(orders.billing, orders.loyalty), "--store=" + store));
      browser.type("//input[@name='q']", "lost-1");
      browser.click("//button[.='Search']");
      browser.await("//summary[.='What was checked']");
      assertEquals(2, browser.count("//li//span[.='missing']"), browser::text);
      browser.screenshot(SCREENSHOTS.resolve("search-missing.png"));
      browser.click("//a[.='Open the gaps']");

      for (String group : List.of(orders.billing, orders.loyalty)) {
        String card = "//section[.//h2[contains(., '%s')]]".formatted(group);
        browser.await(card + "//tr[td='missing'][td='anna'][td='lost-2']");
        browser.screenshot(SCREENSHOTS.resolve("gaps-" + group.split("-", -1)[0] + ".png"));
        browser.click("//main[@aria-busy='false']" + card + "//button[.='Resend']");
        browser.await("//h1[normalize-space()='Resend 2 messages?']");
        browser.click("//button[.='Confirm']");
        browser.await("//*[@role='status'][starts-with(., '2 messages sent again.')]");
        browser.click("//a[.='Back']");
        browser.await(card + "//span[@class='badge good'][.='no gaps' or .='repaired']");
      }
      orders.assertEachGroupHasEveryOrderOnce();
      assertEquals(List.of(), browser.errors());
    }
  }

  @Test
  void aLineCopiedFromAFoundMessageFindsItAgain() throws Exception {
    String address = Servers.kafka().address();
    try (ServerWorkspace folder = ServerWorkspace.create("copy");
        TravellingOrders orders = new TravellingOrders(address, TravellingOrders.h2())) {
      orders.send(
          List.of(
              Message.to(orders.topic)
                  .key("anna")
                  .header("tenant", "north")
                  .text("{\"customerId\":42,\"items\":[" + "1,".repeat(3_000) + "\"last\"]}")));
      orders.rejectKey("anna", orders.dead);
      Browser browser = new Browser(folder);
      browser.open(startConsole(folder, address, orders.topic, "--dead-letters=" + orders.dead));
      browser.type("//input[@name='q']", "anna");
      browser.click("//button[.='Search']");
      browser.await("//summary[.='What was checked']");
      String line =
          browser
              .text()
              .lines()
              .filter(one -> one.contains("customerId"))
              .findFirst()
              .orElseThrow();

      browser.type("//input[@name='q']", line);
      browser.type("//input[@name='until']", "noon");
      browser.click("//button[.='Search']");
      browser.await("//main/*[@role='alert']");
      browser.screenshot(SCREENSHOTS.resolve("search-refused.png"));
      browser.type("//input[@name='until']", "now");
      browser.click("//button[.='Search']");
      browser.await("//main[@aria-busy='false']//pre/mark[.='\"customerId\": 42,']");
      browser.click("//summary[.='Headers']");
      browser.screenshot(SCREENSHOTS.resolve("search-copied.png"));

      browser.click("//button[.='Show more of it']");
      browser.await("//main[@aria-busy='false']//pre[contains(., 'last')]");
      browser.click("//a[.='Open the letter']");
      browser.type("//textarea", " ");
      browser.screenshot(SCREENSHOTS.resolve("letter-json.png"));
      browser.click("//button[.='Correct']");
      browser.await("//label[contains(., 'such as')]");
      browser.screenshot(SCREENSHOTS.resolve("correction-refused.png"));
      browser.type("//textarea", "{}");
      browser.click("//button[.='Correct']");
      confirm(browser, "Correct and replay", "1 message", "replayed");
    }
  }

  private static Set<String> sentToAnotherPort(Browser browser) throws IOException {
    Set<String> seen = ConcurrentHashMap.newKeySet();
    HttpServer other =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), 0), 0);
    other.createContext(
        "/",
        exchange -> {
          try (exchange) {
            // The browser may go on to fetch an icon, with this server's own page as the referrer.
            boolean icon = exchange.getRequestURI().getPath().equals("/favicon.ico");
            (icon ? Stream.of("Cookie") : Stream.of("Cookie", "Referer"))
                .forEach(
                    name -> seen.add(name + ": " + exchange.getRequestHeaders().getFirst(name)));
            exchange.getResponseHeaders().set("Content-Type", "text/plain");
            exchange.sendResponseHeaders(200, -1);
          }
        });
    other.start();
    try {
      browser.open("http://127.0.0.1:" + other.getAddress().getPort() + "/");
      return seen;
    } finally {
      other.stop(0);
    }
  }

  private static String startConsole(ServerWorkspace folder, String... arguments) {
    String[] words =
        Shell.patient(
            Stream.concat(Stream.of("console", "--allow-changes"), Stream.of(arguments))
                .toArray(String[]::new));
    ServerProcess console =
        folder.newProcess(
            "console",
            JavaCommand.of(Main.class, words).toList(),
            ServerWorkspace.MINIMAL_ENVIRONMENT);
    console.start();
    console.awaitReady(() -> console.hasLogged("?token="), Patience.limit());
    Path log = folder.path().resolve("console.log");
    Matcher link = LINK.matcher(assertDoesNotThrow(() -> Files.readString(log)));
    assertTrue(link.find());
    return link.group();
  }

  private void resolve(Browser browser, Setup setup, String link) {
    browser.open(link);
    browser.await("//h3[contains(., '%s')]".formatted(incident.mailer));
    String counted = setup == Setup.RABBITMQ ? "counted, not read" : "3 causes";
    browser.await("//main//a[contains(., '%s')]".formatted(counted));
    browser.screenshot(SCREENSHOTS.resolve("overview.png"));

    openDeadLetters(browser, setup, incident.billing);
    browser.await("//a[.='%d dead letters']".formatted(BillingIncident.ORDERS));
    assertEquals(3, browser.count("//tbody/tr"), browser::text);
    browser.screenshot(SCREENSHOTS.resolve("causes.png"));
    browser.useScreenWidth(PHONE_WIDTH);
    browser.screenshot(SCREENSHOTS.resolve("causes-phone.png"));
    assertTrue(browser.rightEdge("//button[.='Discard']") <= PHONE_WIDTH);
    browser.useScreenWidth(0);

    browser.click(cause("the ledger is closed") + "//button[.='Replay']");
    confirm(browser, "Replay", BillingIncident.OUTAGES + " messages", "replayed");
    browser.click(cause("a test order") + "//button[.='Discard']");
    confirm(browser, "Discard", "1 message", "discarded");

    browser.preferDark();
    browser.click(cause("not an amount") + "//a");
    browser.click("//td/a[.='typo']");
    browser.type("//textarea[@name='body']", "100");
    browser.screenshot(SCREENSHOTS.resolve("letter.png"));
    browser.click("//button[.='Correct']");
    confirm(browser, "Correct and replay", "1 message", "replayed");

    browser.await("//*[.='no dead letters']");
    browser.screenshot(SCREENSHOTS.resolve("empty.png"));
  }

  /** On RabbitMQ reading counts as a delivery, so the console waits until it is asked to. */
  private static void openDeadLetters(Browser browser, Setup setup, String group) {
    browser.click("//nav//a[normalize-space()='Dead letters']");
    if (setup == Setup.RABBITMQ) {
      browser.click("//section[.//h2[contains(., '%s')]]//a[.='Read them']".formatted(group));
    }
  }

  private static void confirm(Browser browser, String question) {
    browser.await("//h1[normalize-space()='%s']".formatted(question));
    browser.click("//button[.='Confirm']");
    browser.await("//h1[normalize-space()='Done']");
    browser.click("//a[.='Back']");
  }

  private static String cause(String reason) {
    return "//tr[contains(td/a, '%s')]".formatted(reason);
  }

  /** Both the question and the result must state the number of messages. */
  private static void confirm(Browser browser, String action, String messages, String done) {
    browser.await("//h1[normalize-space()='%s %s?']".formatted(action, messages));
    browser.screenshot(SCREENSHOTS.resolve("confirm-" + action.split(" ", -1)[0] + ".png"));
    browser.click("//button[.='Confirm']");
    browser.await("//*[@role='status'][.='%s %s.']".formatted(messages, done));
    assertEquals(1, browser.count("//h1[normalize-space()='Done']"), browser::text);
    browser.click("//a[.='Back']");
  }
}
