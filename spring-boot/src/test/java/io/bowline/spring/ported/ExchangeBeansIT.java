// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.ported;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineListenerAutoConfiguration;
import io.bowline.spring.BowlineSender;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.net.URI;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.core.AmqpAdmin;
import org.springframework.amqp.core.BindingBuilder;
import org.springframework.amqp.core.Declarables;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.core.TopicExchange;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

/** A service without {@code bowline.ported} whose beans describe an exchange that is missing. */
final class ExchangeBeansIT {
  private final String exchange = "described-" + UUID.randomUUID();
  private final String address = Servers.rabbitmq().address();

  static class Topology {
    @Bean
    Declarables topology(@Value("${exchange}") String name) {
      TopicExchange exchange = new TopicExchange(name);
      Queue queue = new Queue(name + "-warehouse");
      return new Declarables(
          exchange, queue, BindingBuilder.bind(queue).to(exchange).with("orders.*"));
    }
  }

  /** Connects to the broker before the other beans exist. */
  record EarlyUser(Bowline broker) {}

  /** Has a bean that cannot be created before the connection. */
  static class TopologyOfEarlyUser extends Topology {
    TopologyOfEarlyUser(Bowline broker) {
      assertThat(broker).isNotNull();
    }
  }

  static class Audit {
    @BowlineListener(topic = "${exchange}", group = "audit")
    void on(String order) {}
  }

  private ApplicationContextRunner serviceWithoutAdmin(Class<?>... beans) {
    URI plain = URI.create(address.replace("rabbitmq:", "amqp:").replaceAll("/?(\\?.*)?$", ""));
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                BowlineAutoConfiguration.class, BowlineListenerAutoConfiguration.class))
        .withUserConfiguration(beans)
        .withBean(ConnectionFactory.class, () -> new CachingConnectionFactory(plain))
        .withPropertyValues(
            "exchange=" + exchange,
            "bowline.address=" + address,
            "bowline.source=shop",
            "bowline.connect-timeout=" + Patience.connect());
  }

  static class Admin {
    @Bean
    AmqpAdmin admin(ConnectionFactory connections) {
      return new RabbitAdmin(connections);
    }
  }

  private ApplicationContextRunner service(Class<?>... beans) {
    return serviceWithoutAdmin(beans).withUserConfiguration(Admin.class);
  }

  private String[] configuredTopic() {
    return new String[] {"bowline.topics[0].name=" + exchange, "bowline.topics[0].lanes=1"};
  }

  @Test
  void theBeansAreDeclaredThoughNothingOpensSpringsConnection() {
    service(Topology.class).run(this::assertWarehouseGetsAnOrder);
  }

  static class SwitchedOff {
    @Bean
    @Nullable Declarables noTopology() {
      return null;
    }

    @Bean
    @Nullable TopicExchange noExchange() {
      return null;
    }
  }

  @Test
  void aBeanMethodMayReturnNull() {
    service(SwitchedOff.class, Topology.class).run(this::assertWarehouseGetsAnOrder);
  }

  @Test
  @Tag("long")
  void theBeansComeBeforeTheTopicOfAListener() {
    service(Topology.class, Audit.class)
        .withPropertyValues("bowline.create-topics=always")
        .run(this::assertWarehouseGetsAnOrder);
  }

  @Test
  void theBeansComeBeforeAConfiguredTopicThoughABeanConnectsEarly() {
    service(EarlyUser.class, Topology.class)
        .withPropertyValues(configuredTopic())
        .run(this::assertWarehouseGetsAnOrder);
  }

  @Test
  void aConfiguredTopicWaitsForBeansThatNeedTheConnection() {
    service(TopologyOfEarlyUser.class)
        .withPropertyValues(configuredTopic())
        .run(this::assertWarehouseGetsAnOrder);
  }

  @Test
  void theBeansComeBeforeAConfiguredTopicOnTheApplicationsOwnBroker() {
    service(Topology.class)
        .withBean(Bowline.class, () -> Patience.connect(address))
        .withPropertyValues(configuredTopic())
        .run(this::assertWarehouseGetsAnOrder);
  }

  @Test
  void anExchangeThatSpringDoesNotDeclareFailsTheStartAndStaysMissing() {
    serviceWithoutAdmin(Topology.class)
        .withPropertyValues(configuredTopic())
        .run(context ->
            assertThat(context)
                .getFailure()
                .hasStackTraceContaining("a bean of Spring AMQP describes it"));

    service(Topology.class).run(this::assertWarehouseGetsAnOrder);
  }

  /** The binding has a wildcard, so an exchange of Bowline would not route the order. */
  private void assertWarehouseGetsAnOrder(ApplicationContext context) {
    Message order = Message.to(exchange).key("anna").tag("orders.new").text("one");
    context.getBean(BowlineSender.class).send(order).join();
    RabbitTemplate plain = new RabbitTemplate(context.getBean(ConnectionFactory.class));
    assertThat(plain.receive(exchange + "-warehouse")).isNotNull();
  }
}
