// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.ClassUtils;

/** Runs the versions of a ported service on RabbitMQ and PostgreSQL, and traffic beside them. */
public final class MigratingService implements AutoCloseable {
  private static final int TRAFFIC_INTERVAL_MILLIS = 40;

  public final String exchange = "orders-" + UUID.randomUUID();
  private final String schema = exchange.replace('-', '_');
  private final String databaseUrl = Servers.postgres().address() + "&currentSchema=" + schema;
  private final String amqpAddress =
      Servers.rabbitmq().address().replace("rabbitmq:", "amqp:").replaceAll("/?(\\?.*)?$", "");
  private final CachingConnectionFactory connections = new CachingConnectionFactory();
  private final List<ConfigurableApplicationContext> instances = new ArrayList<>();
  private final ScheduledExecutorService clients = Executors.newScheduledThreadPool(3);
  private final List<Future<?>> traffic = new ArrayList<>();
  private final AtomicInteger begunRequests = new AtomicInteger();
  private final AtomicInteger finishedRequests = new AtomicInteger();

  public final JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(databaseUrl));
  public final RabbitAdmin rabbit;

  public MigratingService() {
    jdbc.execute("create schema " + schema);
    connections.setUri(amqpAddress);
    connections.setPublisherConfirmType(CachingConnectionFactory.ConfirmType.SIMPLE);
    rabbit = new RabbitAdmin(connections);
  }

  public ConfigurableApplicationContext startInstance(List<Class<?>> beans, String... properties) {
    AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    TestPropertyValues.of(
            "exchange=" + exchange,
            "spring.application.name=shop",
            "spring.datasource.url=" + databaseUrl,
            "spring.datasource.hikari.maximum-pool-size=8",
            "spring.rabbitmq.addresses=" + amqpAddress,
            "bowline.ported=true",
            "bowline.create-tables=always",
            "bowline.connect-timeout=" + Patience.connect())
        .and(properties)
        .applyTo(context);
    boolean renamed =
        ClassUtils.isPresent(
            "org.springframework.boot.rabbitmq.autoconfigure.RabbitAutoConfiguration", null);
    beans.forEach(context::register);
    context.register(
        Configurations.getClasses(
            Shop.boot(
                "jdbc.DataSource",
                "jdbc.DataSourceTransactionManager",
                "jdbc.JdbcTemplate",
                "transaction.Transaction",
                renamed ? "rabbitmq.Rabbit" : "amqp.Rabbit"),
            AutoConfigurations.of(
                BowlineAutoConfiguration.class,
                BowlineJdbcAutoConfiguration.class,
                BowlineTransactionAutoConfiguration.class,
                BowlineListenerAutoConfiguration.class)));
    context.refresh();
    instances.add(context);
    return context;
  }

  public void sendWithSpringAmqp(String routingKey, String text) {
    new RabbitTemplate(connections)
        .invoke(template -> {
          template.convertAndSend(
              exchange,
              routingKey,
              text,
              message -> {
                message.getMessageProperties().setMessageId(routingKey + " " + text);
                return message;
              });
          template.waitForConfirmsOrDie(Patience.limit().toMillis());
          return true;
        });
  }

  /** The messages of a queue that no consumer has fetched. */
  public long readyMessages(String queue) {
    Long count = rabbit.getRabbitTemplate().execute(channel -> channel.messageCount(queue));
    return count == null ? 0 : count;
  }

  /** Adds a client that keeps making this request, which is passed its number. */
  public void startClient(IntConsumer request) {
    Runnable once =
        () -> {
          request.accept(begunRequests.incrementAndGet());
          finishedRequests.incrementAndGet();
        };
    traffic.add(
        clients.scheduleWithFixedDelay(once, 0, TRAFFIC_INTERVAL_MILLIS, TimeUnit.MILLISECONDS));
  }

  public int finishedRequests() {
    return finishedRequests.get();
  }

  /** Waits for 20 more requests, and fails with the exception of a client that has failed. */
  public void awaitTraffic() throws Exception {
    int target = finishedRequests.get() + 20;
    Patience.until(
        "more requests are made",
        () -> finishedRequests.get() >= target || traffic.stream().anyMatch(Future::isDone));
    for (Future<?> client : traffic) {
      if (client.isDone()) {
        client.get();
      }
    }
  }

  public void stopTraffic() {
    clients.shutdown();
    Patience.until("the last requests end", clients::isTerminated);
  }

  /** Groups texts such as "anna 3" by their first word, and keeps their order. */
  public static Map<String, List<String>> byKey(List<String> texts) {
    return texts.stream()
        .collect(
            Collectors.groupingBy(
                text -> text.substring(0, text.indexOf(' ')), TreeMap::new, Collectors.toList()));
  }

  @Override
  public void close() {
    stopTraffic();
    instances.forEach(ConfigurableApplicationContext::close);
    connections.destroy();
  }
}
