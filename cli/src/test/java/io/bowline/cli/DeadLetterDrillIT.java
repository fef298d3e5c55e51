// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static io.bowline.cli.BillingIncident.ORDERS;
import static io.bowline.cli.BillingIncident.OUTAGES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.testkit.servers.Servers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An incident with three causes, resolved by commands while billing and the mailer run. */
final class DeadLetterDrillIT {
  private final BillingIncident incident = new BillingIncident();
  private String address = "";

  @Test
  void onKafka() {
    drill(Servers.kafka().address());
  }

  @Test
  @Tag("long")
  void onRabbitMq() {
    drill(Servers.rabbitmq().address());
  }

  @Test
  @Tag("long")
  void onRocketMq() {
    drill(Servers.rocketmq().address());
  }

  private void drill(String broker) {
    address = broker;
    incident.drill(broker, this::resolve);
  }

  private void resolve() {
    Result misspelled = run(incident.billing + "x", "", "summary");
    assertEquals(ExitStatus.PROBLEMS_FOUND, misspelled.status(), misspelled::toString);
    assertTrue(
        misspelled.err().contains("Check") && misspelled.out().isEmpty(), misspelled::toString);

    Map<String, JsonNode> causes = new HashMap<>();
    fine("", "summary")
        .json()
        .get("causes")
        .forEach(one -> causes.put(one.get("reason").asText(), one));
    assertEquals(3, causes.size(), causes::toString);
    JsonNode closed =
        causes.getOrDefault("the ledger is closed for #", causes.values().iterator().next());
    assertEquals(OUTAGES, closed.get("letters").asInt());
    assertEquals(ORDERS, fine("", "list", "--since", "1d").json().get("letters").size());

    String cause = closed.get("id").asText();
    Result toAll = fine("", "replay", "--cause", cause, "--all-groups", "--dry-run");
    assertTrue(toAll.err().contains(incident.mailer), toAll::toString);
    assertEquals(OUTAGES, count("REPLAYED", fine("", "replay", "--cause", cause)));
    assertEquals(1, discarded(fine("", "discard", "--reason", "test order", "--dry-run")));
    assertEquals(1, discarded(fine("", "discard", "--reason", "test order")));
    assertEquals(1, count("REPLAYED", fine("100", "correct", "typo", "-")));
    assertEquals(0, fine("", "summary").json().get("letters").asInt());
  }

  private static int discarded(Result result) {
    return result.json().get("discarded").asInt();
  }

  private static int count(String fate, Result result) {
    return result.json().get("counts").path(fate).asInt();
  }

  private Result fine(String input, String action, String... options) {
    Result result = run(incident.billing, input, action, options);
    assertEquals(ExitStatus.OK, result.status(), result::toString);
    assertTrue(result.json().get("complete").asBoolean(), result::toString);
    return result;
  }

  private Result run(String group, String input, String action, String... options) {
    List<String> words =
        new ArrayList<>(List.of("dead-letters", action, address, incident.dead, group));
    words.addAll(List.of(options));
    words.add("--json");
    return new Shell().input(input).execute(Shell.patient(words.toArray(String[]::new)));
  }
}
