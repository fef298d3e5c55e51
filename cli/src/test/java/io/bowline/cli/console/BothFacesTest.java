// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.Shell;
import io.bowline.cli.Stores;
import io.bowline.cli.StoringGroup;
import io.bowline.cli.console.ConsoleVisit.Answer;
import io.bowline.cli.repair.GroupGapSnapshot;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.outbox.Parked;
import io.bowline.testkit.Patience;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Makes each change in the console and on the command line, and compares what is stored. */
final class BothFacesTest {
  /** Sets up an incident, makes a change through one face, and returns what is stored then. */
  private interface Story {
    List<?> tell(Incident incident, boolean usesConsole) throws Exception;
  }

  private static void assertBothFacesStore(List<?> expected, Story story) throws Exception {
    for (boolean usesConsole : List.of(true, false)) {
      try (Incident incident = new Incident()) {
        assertEquals(
            expected.toString(),
            story.tell(incident, usesConsole).toString(),
            usesConsole ? "the console" : "the command");
      }
    }
  }

  private static void confirm(ConsoleVisit console, String target, String form) {
    console.confirm(console.submit(target, form)).says("Done");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          retry   |                   | --token TOKEN                  | [1 100 {}]   | unparked key user-7
          drop    |                   | TOKEN ID                       | []           | dropped message
          correct | body=7&header=a=b | TOKEN ID --file - --header a=b | [1 7 {a=b}]  | corrected message
          """)
  void aParkedKeyOfAnOutbox(
      String action, @Nullable String form, String arguments, String rows, String logged)
      throws Exception {
    assertBothFacesStore(
        List.of(0, rows, List.of(true)),
        (incident, usesConsole) -> {
          Stores.parkOne(incident.outbox);
          Parked key = incident.outbox.parked(1).getFirst();
          if (usesConsole) {
            try (ConsoleVisit console = incident.openConsole()) {
              Answer page = console.open(console.open("/outbox").target("/outbox/key"));
              confirm(console, page.target("/outbox/" + action), form == null ? "" : form);
            }
          } else {
            incident.succeed(
                "outbox %s STORE trades %s"
                    .formatted(
                        action,
                        arguments.replace("TOKEN", key.token()).replace("ID", key.messageId())));
          }
          long parked = incident.outbox.pending().parked();
          List<Boolean> log =
              incident.log.all().stream().map(one -> one.startsWith(logged)).toList();
          incident.succeed("outbox park STORE trades beans user-7 --reason look");
          return List.of(
              parked,
              incident.outbox.parkedRows(key.token(), 9, 1_000).stream()
                  .map(row ->
                      "%d %s %s"
                          .formatted(
                              row.number(),
                              new String(row.message().body(), UTF_8),
                              row.message().headers()))
                  .toList(),
              log);
        });
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          retry | bad next | is due now
          skip  | next     | is due now, and message anna-1 goes to the dead letters
          edit  | 7 next   | is due now, with a new body of 1 byte for message anna-1
          """)
  void aKeyOfARetryStore(String action, String handled, String logged) throws Exception {
    assertBothFacesStore(
        List.of("key anna of group billing of topic T " + logged),
        (incident, usesConsole) -> {
          try (StoringGroup group = new StoringGroup(incident.store).store("anna", "bad", "next")) {
            group.repaired = action.equals("retry");
            if (usesConsole) {
              try (ConsoleVisit console = incident.openConsole()) {
                String key = "?group=billing&key=anna&id=anna-1&topic=" + group.topic;
                confirm(console, "/keys/" + action + key, "body=7");
              }
            } else {
              incident.succeed(
                  "retries %s STORE %s billing --key=anna%s"
                      .formatted(action, group.topic, group.repaired ? "" : " --id=anna-1"));
            }
            group.awaitHandled(handled.split(" "));
            Patience.until("the store is empty", () -> group.keys.summary().keys() == 0);
            return incident.log.all().stream().map(one -> one.replace(group.topic, "T")).toList();
          }
        });
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          replay  | --id a | [a body of a]
          correct | a -    | [a 7]
          discard | --id a | []
          """)
  void aDeadLetter(String action, String arguments, String replayed) throws Exception {
    assertBothFacesStore(
        List.of(replayed, List.of("b")),
        (incident, usesConsole) -> {
          incident.send(Incident.deadLetter("a", "anna"), Incident.deadLetter("b", "bert"));
          if (usesConsole) {
            try (ConsoleVisit console = incident.openConsole()) {
              confirm(
                  console, "/dead-letters/" + action + "?topic=dead&group=service&id=a", "body=7");
            }
          } else {
            incident.succeed("dead-letters %s BROKER dead service %s".formatted(action, arguments));
          }
          List<String> left = new ArrayList<>();
          try (Bowline bowline = Bowline.connect(incident.broker.address())) {
            bowline.replay("dead", "service").read(Patience.limit(), one -> left.add(one.id()));
          }
          return List.of(incident.stored("beans"), left);
        });
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          resend  | outbox=0:trades | --outbox trades --broker BROKER | [m4 order 4, m5 order 5, m6 order 6] | [true]
          dismiss | reason=booked   | --reason booked                 | []                                   | []
          """)
  void aGapOfAGroupWithoutAnInbox(
      String action, String form, String arguments, String copies, String gapsAreResent)
      throws Exception {
    assertBothFacesStore(
        List.of(copies, gapsAreResent, 1),
        (incident, usesConsole) -> {
          incident.loseThreeMessages(7);
          if (usesConsole) {
            try (ConsoleVisit console = incident.openConsole()) {
              confirm(console, console.open("/gaps").target("/gaps/" + action), form);
            }
          } else {
            incident.succeed("gap %s STORE beans service --all %s".formatted(action, arguments));
          }
          GroupGapSnapshot after =
              GroupGapSnapshot.read(JdbcGapStore.in(incident.database), "beans", "service");
          return List.of(
              incident.stored("beans"),
              after.openGaps().stream()
                  .map(gap -> after.resentGaps().lastResentAt(gap).isPresent())
                  .toList(),
              incident.log.all().size());
        });
  }

  @Test
  void aGapOfAGroupWithAnInbox() throws Exception {
    try (Incident incident = new Incident();
        LostOrders orders = new LostOrders(incident.broker.address(), incident.store);
        ConsoleVisit console = incident.openConsole()) {
      confirm(console, console.open("/gaps").target("/gaps/repair"), "");
      Shell.Result command =
          incident.succeed(
              "gap resend STORE %s %s --all --broker BROKER"
                  .formatted(orders.topic, orders.loyalty));

      assertTrue(command.out().contains("newer messages: [anna]"), command::toString);
      orders.assertEachGroupHasEveryOrderOnce();
      assertEquals(
          Stream.of(orders.billing, orders.loyalty)
              .map(group ->
                  "resent 2 messages of outbox %1$s to group %2$s of %1$s"
                      .formatted(orders.topic, group))
              .toList(),
          incident.log.all().stream().filter(one -> one.startsWith("resent")).toList());
    }
  }
}
