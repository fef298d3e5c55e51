// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.spring.ListenerRegistry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.FreePorts;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.Order;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;

/** The operator's login follows Actuator's endpoints, wherever the settings put them. */
final class ActuatorPathsTest {
  private static final String PAUSE = "{\"paused\":true}";

  /** Lets everybody call whatever the operator's chain does not cover. */
  static final class PublicApi {
    private PublicApi() {}

    @Bean
    @Order(1)
    static SecurityFilterChain publicApi(HttpSecurity http) throws Exception {
      return http.securityMatcher(_ -> true)
          .authorizeHttpRequests(paths -> paths.anyRequest().permitAll())
          .csrf(csrf -> csrf.disable())
          .build();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "true, /actuator, spring.mvc.servlet.path=/api",
    "true, /ops/manage, server.servlet.context-path=/shop management.server.base-path=/ops"
        + " management.endpoints.web.base-path=/manage",
    "false, /shop/api/manage, server.servlet.context-path=/shop spring.mvc.servlet.path=/api"
        + " management.endpoints.web.base-path=/manage"
  })
  void onlyTheOperatorPausesAndProbesNeedNoLogin(boolean ownPort, String base, String settings) {
    List<Integer> ports = FreePorts.take(2);
    int port = ports.get(ownPort ? 1 : 0);
    List<String> arguments = new ArrayList<>();
    arguments.add("--spring.datasource.url=jdbc:h2:mem:paths" + port);
    arguments.add("--operator.password=on-call");
    arguments.addAll(Replica.LISTENERS_ENDPOINT);
    arguments.add("--server.address=127.0.0.1");
    arguments.add("--bowline.address=memory://paths-" + port);
    arguments.add("--server.port=" + ports.getFirst());
    arguments.add("--management.server.port=" + port);
    if (ownPort) {
      arguments.add("--management.server.address=127.0.0.1");
    }
    List.of(settings.split(" ")).forEach(setting -> arguments.add("--" + setting));
    try (var service =
        new SpringApplicationBuilder(BeanShop.class, PublicApi.class)
            .run(arguments.toArray(String[]::new))) {
      ListenerRegistry listeners = service.getBean(ListenerRegistry.class);
      Patience.until("the listener runs", () -> !listeners.consumers("billing").isEmpty());
      ReliableConsumer billing = listeners.consumers("billing").getFirst();
      Request pause = new Request(port, base + "/bowlinelisteners/billing").post(PAUSE);

      assertEquals(401, pause.send().statusCode());
      Request guess = new Request(port, base + "/bowlinelisteners/billing").post(PAUSE);
      assertEquals(401, guess.login("operator", "guess").send().statusCode());
      assertFalse(billing.isPaused());
      for (String open : List.of("/health/liveness", "/health/readiness")) {
        assertEquals(200, new Request(port, base + open).send().statusCode(), open);
      }
      assertEquals(200, pause.login("operator", "on-call").send().statusCode());
      assertTrue(billing.isPaused());
      Request health = new Request(port, base + "/health/bowline");
      assertFalse(health.send().body().contains("billing"), "details without a login");
      assertEquals(401, new Request(port, base + "/bowline").send().statusCode());
      assertTrue(health.login("operator", "on-call").send().body().contains("billing"));
    }
  }
}
