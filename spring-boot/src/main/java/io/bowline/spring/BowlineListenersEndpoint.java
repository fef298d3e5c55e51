// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;
import org.springframework.lang.Nullable;

/**
 * {@code /actuator/bowlinelisteners}: changes the limits of listeners in this instance, and pauses
 * and resumes them. Like {@code shutdown}, it is off until {@code
 * management.endpoint.bowlinelisteners.access} permits it. Thread-safe.
 */
@WebEndpoint(id = BowlineListenersEndpoint.ID, defaultAccess = Access.NONE)
final class BowlineListenersEndpoint {
  static final String ID = "bowlinelisteners";

  private final ListenerRegistry listeners;

  BowlineListenersEndpoint(ListenerRegistry listeners) {
    this.listeners = listeners;
  }

  /** The running consumers of each listener, with their limits. */
  @ReadOperation
  public Map<String, Object> read() {
    Map<String, Object> all = new LinkedHashMap<>();
    listeners.ids().forEach(id -> all.put(id, describeConsumers(id)));
    return all;
  }

  /**
   * Changes what is given, or nothing if a value is refused. The reason is in the response, since
   * Boot hides that of an exception. The parameters have Spring's {@code Nullable}, by which Boot 3
   * knows that they are optional.
   *
   * @param rateLimit calls per second, or {@code none}
   */
  @WriteOperation
  public WebEndpointResponse<Map<String, Object>> change(
      @Selector String id,
      @Nullable String concurrency,
      @Nullable String rateLimit,
      @Nullable String paused) {
    try {
      listeners.consumers(id); // refuses an unknown id
      if (concurrency == null && rateLimit == null && paused == null) {
        throw new IllegalArgumentException("Give concurrency, rateLimit or paused");
      }
      if (paused != null && !paused.equals("true") && !paused.equals("false")) {
        throw new IllegalArgumentException("paused is true or false, but it was " + paused);
      }
      changeLimits(id, concurrency, rateLimit);
    } catch (NumberFormatException garbled) {
      return refusal(
          id,
          "concurrency is a whole number, and rateLimit a number or none. " + garbled.getMessage());
    } catch (IllegalArgumentException | IllegalStateException refused) {
      return refusal(id, String.valueOf(refused.getMessage()));
    }
    if ("true".equals(paused)) {
      listeners.pause(id, "by an operator, through Actuator");
    } else if (paused != null) {
      listeners.resume(id);
    }
    return new WebEndpointResponse<>(Map.of(id, describeConsumers(id)));
  }

  private void changeLimits(String id, @Nullable String concurrency, @Nullable String rateLimit) {
    OptionalDouble rate =
        rateLimit == null || rateLimit.equals("none")
            ? OptionalDouble.empty()
            : OptionalDouble.of(Double.parseDouble(rateLimit));
    rate.ifPresent(perSecond -> listeners.requireRateAllowed(id, perSecond));
    if (concurrency != null) {
      listeners.setConcurrency(id, Integer.parseInt(concurrency));
    }
    if (rate.isPresent()) {
      listeners.setRateLimit(id, rate.getAsDouble());
    } else if (rateLimit != null) {
      listeners.removeRateLimit(id);
    }
  }

  static WebEndpointResponse<Map<String, Object>> refusal(String id, String reason) {
    return new WebEndpointResponse<>(
        Map.of("error", "Listener %s is not changed: %s".formatted(id, reason)),
        WebEndpointResponse.STATUS_BAD_REQUEST);
  }

  private List<Map<String, Object>> describeConsumers(String id) {
    return listeners.consumers(id).stream().map(BowlineEndpoint::describeLimits).toList();
  }
}
