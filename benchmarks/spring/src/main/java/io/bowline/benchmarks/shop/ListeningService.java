// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import java.util.List;
import java.util.function.IntSupplier;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** A running service that only listens. The benchmarks create it by reflection. */
public final class ListeningService implements IntSupplier, AutoCloseable {
  private final ConfigurableApplicationContext context;

  /**
   * Starts a service.
   *
   * @param kind {@code starter} or {@code spring-kafka}
   * @param listeners a class with listener methods, which counts those that have got a message
   * @param properties properties, each as {@code name=value}
   */
  public ListeningService(
      String kind, Class<? extends IntSupplier> listeners, List<String> properties) {
    context =
        Shop.startApplication(
            new SpringApplicationBuilder(Shop.Application.class, listeners), kind, properties);
  }

  /** How many listeners have got a message. */
  @Override
  public int getAsInt() {
    return context.getBean(IntSupplier.class).getAsInt();
  }

  @Override
  public void close() {
    context.close();
  }
}
