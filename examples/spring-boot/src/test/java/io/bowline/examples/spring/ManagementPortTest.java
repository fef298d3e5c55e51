// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.spring.ListenerRegistry;
import io.bowline.testkit.Patience;
import java.net.http.HttpResponse;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;

/** What each port of the recommended configuration shows and allows, and to whom. */
@SpringBootTest(
    webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
    properties = {
      "bowline.address=memory://ports",
      "management.server.port=0",
      "management.prometheus.metrics.export.enabled=true",
      "operator.password=on-call"
    })
@ActiveProfiles("demo")
@DirtiesContext
final class ManagementPortTest {
  private static final String LISTENER = "/actuator/bowlinelisteners/billing";
  private static final String PAUSE = "{\"paused\":true}";
  private static final String REASON = "for the order of anna";

  @Autowired private ListenerRegistry listeners;

  @Value("${local.server.port}")
  private int publicPort;

  @Value("${local.management.port}")
  private int managementPort;

  @AfterEach
  void resumeListener() {
    listeners.resume("billing");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/actuator/health", "/actuator/health/bowline", "/actuator/bowline"})
  void onlyTheOperatorReadsWhyTheServiceIsDegraded(String path) {
    listeners.pause("billing", REASON);
    awaitReason(path);

    for (Request stranger :
        List.of(
            new Request(publicPort, path), new Request(publicPort, path).login("user", "demo"))) {
      HttpResponse<String> answer = stranger.send();
      assertEquals(4, answer.statusCode() / 100);
      assertFalse(answer.body().contains(REASON), answer.body());
    }
    for (Request stranger :
        List.of(
            new Request(managementPort, path),
            new Request(managementPort, path).login("user", "demo"))) {
      String answer = stranger.send().body();
      assertFalse(answer.contains(REASON), answer);
    }
  }

  @Test
  void aThreadDumpNeedsTheOperatorsLogin() {
    String path = "/actuator/threaddump";

    assertEquals(401, new Request(managementPort, path).send().statusCode());
    assertEquals(
        200, new Request(managementPort, path).login("operator", "on-call").send().statusCode());
  }

  @ParameterizedTest
  @ValueSource(strings = {"liveness", "readiness"})
  void aProbeNeedsNoLoginAndShowsNoReason(String probe) {
    listeners.pause("billing", REASON);
    awaitReason("/actuator/health");

    HttpResponse<String> answer = new Request(managementPort, "/actuator/health/" + probe).send();

    assertEquals(200, answer.statusCode());
    assertEquals("{\"status\":\"UP\"}", answer.body());
  }

  @Test
  void aScrapeNeedsNoLogin() {
    String scraped = new Request(managementPort, "/actuator/prometheus").send().body();

    assertTrue(scraped.contains("bowline_consumer_health"), scraped);
  }

  @Test
  void noEndpointChangesAListener() {
    assertEquals(4, change(PAUSE).login("operator", "on-call").send().statusCode() / 100);
    assertFalse(isPaused());
  }

  @Test
  void theRoutesOfTheShopNeedTheLoginOfAUser() {
    assertEquals(401, order().send().statusCode());
    assertEquals(401, order().login("operator", "on-call").send().statusCode());
    assertEquals(200, order().login("user", "demo").send().statusCode());
  }

  private void awaitReason(String path) {
    Request request = new Request(managementPort, path).login("operator", "on-call");
    Patience.until(
        path + " shows the reason",
        () -> request.send().body().matches("(?s).*DEGRADED.*" + REASON + ".*"),
        () -> request.send().body());
  }

  private Request change(String json) {
    return new Request(managementPort, LISTENER).post(json);
  }

  private Request order() {
    return new Request(publicPort, "/customers/ben/orders?product=filter").method("POST");
  }

  private boolean isPaused() {
    return listeners.consumers("billing").getFirst().isPaused();
  }
}
