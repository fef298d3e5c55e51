// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.StandardEnvironment;

/**
 * One running service, with JSON, Actuator and Prometheus. The benchmarks call it by reflection.
 */
public final class Shop implements AutoCloseable {
  private static final String SERIALIZER_PACKAGE = "org.apache.kafka.common.serialization.";
  private static final List<String> SPRING_KAFKA_PROPERTIES =
      List.of(
          "spring.kafka.consumer.auto-offset-reset=earliest",
          "spring.kafka.consumer.value-deserializer="
              + SERIALIZER_PACKAGE
              + "ByteArrayDeserializer",
          "spring.kafka.producer.value-serializer=" + SERIALIZER_PACKAGE + "ByteArraySerializer");

  /** Turns off the producer's linger, for outboxes that wait for the confirm of each message. */
  private static final String NO_LINGER = "spring.kafka.producer.properties.linger.ms=0";

  private final ConfigurableApplicationContext context;
  private final ShopOrderService orders;
  private final CountingInvoiceWriter invoices;

  @EnableAutoConfiguration
  static class Application {}

  /**
   * Starts a service.
   *
   * @param kind {@code starter}, {@code starter-jpa}, {@code plain-java}, {@code hand-written},
   *     {@code hand-written-jpa}, {@code unprotected}, {@code gruelbox}, {@code namastack} or
   *     {@code modulith}
   * @param givenProperties properties, each as {@code name=value}
   */
  public Shop(String kind, List<String> givenProperties) {
    List<String> properties = new ArrayList<>(givenProperties);
    SpringApplicationBuilder application =
        new SpringApplicationBuilder(Application.class, CountingInvoiceWriter.class);
    if (usesSpringKafka(kind)) {
      application.sources(SpringKafkaOrderSender.class);
      properties.addAll(SPRING_KAFKA_PROPERTIES);
    }
    switch (kind) {
      case "starter" -> application.sources(StarterOrderService.class);
      case "starter-jpa" -> application.sources(JpaOrderService.class);
      case "plain-java" -> application.sources(PlainJavaOrderService.class);
      case "hand-written" ->
          application.sources(
              HandWrittenOrderService.class,
              HandWrittenOutbox.class,
              HandWrittenBillingListener.class);
      case "hand-written-jpa" ->
          application.sources(HandWrittenJpaOrderService.class, HandWrittenOutbox.class);
      case "unprotected" -> application.sources(UnprotectedOrderService.class);
      case "namastack" -> {
        application.sources(
            NamastackOrders.class, NamastackOrders.Sending.class, HandWrittenBillingListener.class);
        properties.add(NO_LINGER);
        properties.addAll(NamastackOrders.PROPERTIES);
      }
      case "gruelbox" -> {
        application.sources(GruelboxOrders.class, HandWrittenBillingListener.class);
        properties.add(NO_LINGER);
      }
      case "modulith" -> {
        application.sources(
            ModulithOrders.class, ModulithOrders.Sending.class, HandWrittenBillingListener.class);
        properties.add(NO_LINGER);
        properties.add("spring.modulith.events.jdbc.schema-initialization.enabled=true");
        properties.add("spring.modulith.events.completion-mode=delete");
        properties.add("spring.modulith.events.externalization.enabled=false");
      }
      default -> throw new IllegalArgumentException("There is no service of kind " + kind);
    }
    context = startApplication(application, kind, properties);
    orders = context.getBean(ShopOrderService.class);
    invoices = context.getBean(CountingInvoiceWriter.class);
  }

  /** Starts Spring with only the auto-configurations that a service of this kind would have. */
  static ConfigurableApplicationContext startApplication(
      SpringApplicationBuilder application, String kind, List<String> givenProperties) {
    List<String> properties = new ArrayList<>(givenProperties);
    properties.add("spring.autoconfigure.exclude=" + excludedAutoConfigurations(kind));
    boolean onMariaDb = properties.stream().anyMatch(one -> one.contains("=jdbc:mariadb:"));
    properties.add("shop.mariadb=" + onMariaDb);
    properties.add(
        "spring.datasource.driver-class-name="
            + (onMariaDb ? "org.mariadb.jdbc.Driver" : "org.postgresql.Driver"));
    properties.add("spring.main.banner-mode=off");
    StandardEnvironment environment = new StandardEnvironment();
    // System properties and environment variables are hidden from Spring, because the
    // benchmarks' own settings begin with "bowline" too.
    environment
        .getPropertySources()
        .remove(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME);
    environment
        .getPropertySources()
        .remove(StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME);
    return application
        .environment(environment)
        .web(WebApplicationType.NONE)
        .registerShutdownHook(false)
        .run(properties.stream().map(one -> "--" + one).toArray(String[]::new));
  }

  private static boolean usesSpringKafka(String kind) {
    return !kind.startsWith("starter") && !kind.equals("plain-java");
  }

  /** The auto-configurations that a service of this kind would not have on its class path. */
  private static String excludedAutoConfigurations(String kind) {
    boolean starter = kind.startsWith("starter");
    return ImportCandidates.load(AutoConfiguration.class, Shop.class.getClassLoader())
        .getCandidates()
        .stream()
        .filter(name ->
            (name.startsWith("io.bowline.") && !starter)
                || (name.contains(".boot.kafka.") && !usesSpringKafka(kind))
                || (name.matches(".*[.]boot[.](hibernate|jpa|data)[.].*") && !kind.endsWith("-jpa"))
                || (name.startsWith("io.namastack.") && !kind.equals("namastack"))
                || (name.contains(".modulith.") && !kind.equals("modulith")))
        .collect(Collectors.joining(","));
  }

  /** Places one order. */
  public void place() throws Exception {
    orders.place(PlacedOrder.random());
  }

  /** Sends this many orders to the topic, without an outbox. */
  public void send(int count) {
    DirectOrderSender announcements = context.getBean(DirectOrderSender.class);
    Stream.generate(PlacedOrder::random)
        .limit(count)
        .map(announcements::send)
        .toList()
        .forEach(CompletableFuture::join);
  }

  /** How many invoices the service's listener has written. */
  public long billed() {
    return invoices.count();
  }

  @Override
  public void close() {
    context.close();
  }
}
