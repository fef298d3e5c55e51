// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import java.util.List;
import java.util.Set;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;

/**
 * Refuses a change through {@link BowlineListenersEndpoint} that has an unknown field. Actuator
 * passes only the declared ones to the endpoint itself. Thread-safe.
 */
final class UnknownEndpointFieldCheck implements OperationInvokerAdvisor {
  /**
   * Actuator mixes the fields with the path and the query, which may have Spring Security's tokens.
   */
  private static final Set<String> KNOWN =
      Set.of("id", "concurrency", "rateLimit", "paused", "_csrf", "access_token");

  @Override
  public OperationInvoker apply(
      EndpointId endpoint,
      OperationType type,
      OperationParameters parameters,
      OperationInvoker invoker) {
    if (type != OperationType.WRITE || !endpoint.toString().equals(BowlineListenersEndpoint.ID)) {
      return invoker;
    }
    return request -> {
      List<String> unknown =
          request.getArguments().keySet().stream()
              .filter(name -> !KNOWN.contains(name))
              .sorted()
              .toList();
      return unknown.isEmpty()
          ? invoker.invoke(request)
          : BowlineListenersEndpoint.refusal(
              String.valueOf(request.getArguments().get("id")),
              "Unknown fields " + unknown + ". Give concurrency, rateLimit or paused");
    };
  }
}
