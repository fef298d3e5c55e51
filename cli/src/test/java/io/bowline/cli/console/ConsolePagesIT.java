// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.BillingIncident;
import io.bowline.cli.Shell;
import io.bowline.cli.TravellingOrders;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a real browser shows of the console: on a phone, read-only, and without its database. */
@Tag("long")
final class ConsolePagesIT {
  private static final Path SCREENSHOTS = Path.of("target", "screenshots");
  private static final int PHONE_WIDTH = 360;
  private static final String LOADED = "//main[@aria-busy='false']";

  /** The pages that show what a database has, each with what it shows of {@link LostOrders}. */
  private static final List<Map.Entry<String, String>> PAGES_OF_STORES =
      List.of(
          Map.entry("Keys", "//strong[.='No key waits']"),
          Map.entry("Outbox", "//span[@class='badge good'][.='no parked keys']"),
          Map.entry("Gaps", "//span[@class='badge good'][.='no gaps']"),
          Map.entry("Sources", "//span[@class='badge good'][.='by ids']"));

  private final String broker = InMemoryBroker.named("pages-" + UUID.randomUUID()).address();
  private final String h2 = TravellingOrders.h2();
  private final ServerWorkspace folder = ServerWorkspace.create("pages");
  private final Browser browser = new Browser(folder);

  @AfterEach
  void close() {
    folder.close();
  }

  @Test
  void onAPhoneNothingLiesOffTheScreen() throws Exception {
    Map<String, List<String>> hiddenByPage = new LinkedHashMap<>();
    browser.useScreenWidth(PHONE_WIDTH);
    visitEachPage(
        List.of("--allow-changes"),
        page -> {
          browser.screenshotOfWholePage(SCREENSHOTS.resolve("phone-" + page + ".png"));
          hiddenByPage.put(page, browser.textsBeyondTheRightEdge());
        });
    hiddenByPage.values().removeIf(List::isEmpty);
    assertEquals(Map.of(), hiddenByPage);
  }

  @Test
  void aReadOnlyConsoleShowsEachIncidentAndOffersNoChange() throws Exception {
    visitEachPage(
        List.of(),
        page -> {
          browser.screenshot(SCREENSHOTS.resolve("read-only-" + page + ".png"));
          assertEquals(1, browser.count("//header//span[.='read-only']"), page);
          assertEquals(0, browser.count("//form[@method='post'] | //textarea"), page);
        });
  }

  /** Causes an incident of each kind, and opens each page once it shows its incident. */
  private void visitEachPage(List<String> options, Consumer<String> check) throws Exception {
    try (ParkedOrders parked = new ParkedOrders(broker, h2);
        var _ = new LostOrders(broker, h2)) {
      parked.scheduleReminder("reminders");
      new BillingIncident().cause(broker);
      List<String> words = new ArrayList<>(List.of(broker, "--store", h2));
      words.addAll(options);
      try (RunningConsole _ = open(Shell.patient(words.toArray(String[]::new)))) {
        Map<String, String> shownAfterClick = new LinkedHashMap<>();
        shownAfterClick.put("Overview", "//a[contains(., '3 causes')]");
        shownAfterClick.put("Dead letters", "//a[.='42 dead letters']");
        shownAfterClick.put("42 dead letters", "//td[.='a test order']");
        shownAfterClick.put("typo", "//dd[.='not an amount: 1OO']");
        shownAfterClick.put("Keys", "//td[contains(., '%s')]".formatted(ParkedOrders.UNREADABLE));
        shownAfterClick.put("anna", "//pre[.='1O']");
        shownAfterClick.put("Outbox", "//td[.='%s']".formatted(ParkedOrders.UNDER_REVIEW));
        shownAfterClick.put("carl", "//pre[.='30']");
        shownAfterClick.put("Gaps", "//tr[td='missing'][td='lost-2']");
        shownAfterClick.put("Sources", "//span[.='by ids']");
        shownAfterClick.put("Audit", "//dt[.='Remedy']");
        shownAfterClick.forEach((link, shown) -> {
          browser.click("//a[normalize-space()='%s']".formatted(link));
          browser.await(LOADED + shown);
          check.accept(link.replace(' ', '-'));
        });
        assertEquals(List.of(), browser.errors());
      }
    }
  }

  @Test
  void aRefreshLeavesATableWhereItWasScrolled() throws Exception {
    String longTopic = "reminders_".repeat(12);
    try (ParkedOrders orders = new ParkedOrders(broker, h2);
        var _ = open(Shell.patient(broker, "--store", h2))) {
      orders.scheduleReminder(longTopic);
      browser.useScreenWidth(1_000);
      show("Outbox", "//td[.='%s']".formatted(longTopic));
      String table = "//div[table//td='reminder']";
      assertEquals(40, browser.scrollRight(table, 40));
      browser.awaitRefresh();
      assertEquals(40, browser.scrollRight(table, 0));
    }
  }

  @Test
  void whileTheDatabaseIsDownItsPagesSayThatNothingIsKnown() throws Exception {
    loseDatabase(BrokerServer::kill, BrokerServer::start, "Cannot read from", "Not known");
  }

  @Test
  void whileTheDatabaseHangsItsPagesDropTheirLastAnswers() throws Exception {
    loseDatabase(BrokerServer::pause, BrokerServer::resume, "Still waiting for", "Reading…");
  }

  /** The console is read-only, and its timeout so long that it ends no query. */
  private void loseDatabase(
      Consumer<BrokerServer> outage, Consumer<BrokerServer> recovery, String notice, String content)
      throws Exception {
    try (BrokerServer database = LocalPostgres.startNew();
        LostOrders orders = new LostOrders(broker, database.address());
        var _ = open(broker, "--store", database.address(), "--timeout=1h")) {
      orders.start("new-" + orders.topic);
      awaitFacts();

      outage.accept(database);
      try {
        String named =
            "//div[contains(@class, 'notice')]/strong[starts-with(., '%s jdbc:postgresql:')]"
                .formatted(notice);
        // An open page must notice it, without a reload.
        for (String tile : List.of("Parked keys", "Parked in outbox", "Gaps")) {
          browser.await(
              "//main[.%s]//a[@class='tile none'][span='%s'][span='not known']"
                  .formatted(named, tile));
        }
        browser.screenshot(SCREENSHOTS.resolve(notice + " Overview.png"));
        for (Map.Entry<String, String> page : PAGES_OF_STORES) {
          show(page.getKey(), "[.%s]//strong[.='%s']".formatted(named, content));
          browser.screenshot(SCREENSHOTS.resolve(notice + " " + page.getKey() + ".png"));
          assertEquals(0, browser.count("//main//*[contains(@class, 'good')]"), browser::text);
          assertEquals(0, browser.count(page.getValue()), browser::text);
        }
      } finally {
        recovery.accept(database);
      }
      awaitFacts();
      assertEquals(List.of(), browser.errors());
    }
  }

  /** Ends on the overview. */
  private void awaitFacts() {
    String certain = "[@aria-busy='false'][not(div[contains(@class, 'notice')])]";
    PAGES_OF_STORES.forEach(page -> show(page.getKey(), certain + page.getValue()));
    show(
        "Overview",
        certain
            + "[.//a[@class='tile good'][span='Parked keys']][.//a[@class='tile good'][span='Parked"
            + " in outbox']]//a[@class='tile bad'][span='Gaps'][span='2']");
  }

  /** Opens a section until it has this content, since not all of them refresh themselves. */
  private void show(String section, String content) {
    Patience.until(
        section + " has " + content,
        () -> {
          browser.click("//nav/a[.='%s']".formatted(section));
          return browser.count("//main" + content) > 0;
        },
        browser::text);
  }

  private RunningConsole open(String... arguments) {
    RunningConsole console = new RunningConsole(Map.of(), arguments);
    browser.open(console.link.toString());
    return console;
  }
}
