// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.BootSettings;
import io.bowline.testkit.tls.TestCertificates;
import io.bowline.transport.BrokerAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.jks.JksSslStoreBundle;
import org.springframework.boot.ssl.jks.JksSslStoreDetails;

/** Brokers that Boot knows; the types are named as Boot's, whose package varies. */
public final class ServiceConnectionFinderTest {
  private static final KafkaConnectionDetails KAFKA = () -> List.of("one:9092", "two:9093");
  private static final RabbitConnectionDetails RABBIT =
      () -> List.of(new RabbitConnectionDetails.Address("mq", 5672));

  public interface KafkaConnectionDetails extends ConnectionDetails {
    List<String> getBootstrapServers();
  }

  interface RabbitConnectionDetails extends ConnectionDetails {
    record Address(String host, int port) {}

    default String getUsername() {
      return "shop";
    }

    default String getPassword() {
      return "s3/cr t@";
    }

    default String getVirtualHost() {
      return "/";
    }

    List<Address> getAddresses();
  }

  /** As Boot makes it of spring.kafka.bootstrap-servers, also where there is no Kafka. */
  static final class PropertiesKafkaConnectionDetails implements KafkaConnectionDetails {
    @Override
    public List<String> getBootstrapServers() {
      return List.of("localhost:9092");
    }
  }

  /** A container with TLS. */
  public record SecuredKafka(List<String> getBootstrapServers, SslBundle getSslBundle)
      implements KafkaConnectionDetails {
    public String getSecurityProtocol() {
      return "SSL";
    }
  }

  /** Connection details of a RabbitMQ with TLS. */
  record SecuredRabbit(List<Address> getAddresses, SslBundle getSslBundle)
      implements RabbitConnectionDetails {}

  /** Trusts the tests' authority, and has the client's key. */
  public static SslBundle bundle() {
    TestCertificates certificates = TestCertificates.get();
    return SslBundle.of(
        new JksSslStoreBundle(
            JksSslStoreDetails.forLocation(certificates.client().keyStore().toUri().toString())
                .withPassword(certificates.password()),
            JksSslStoreDetails.forLocation(certificates.trustStore().toUri().toString())
                .withPassword(certificates.password())));
  }

  @Test
  void kafkaTakesThePlaceOfTheAddress() {
    BootSettings settings = new BootSettings("bowline.address=memory://any").service(KAFKA);
    assertEquals("kafka://one:9092,two:9093", settings.access().address());
  }

  @Test
  void rabbitWithAllItsParts() {
    BrokerAddress address = new BootSettings().service(RABBIT).access().parseAddress();
    assertEquals(List.of("mq:5672"), address.hosts(1));
    assertEquals(Optional.of("shop"), address.user());
    assertEquals(Optional.of("s3/cr t@"), address.password());
    assertEquals("/", address.path());
  }

  @Test
  void detailsFromPropertiesAreNotAServiceConnection() {
    BootSettings settings =
        new BootSettings()
            .service(new PropertiesKafkaConnectionDetails())
            .service(new ConnectionDetails() {});
    assertThat(settings.find()).isEmpty();
  }

  @Test
  void theirTlsIsUsed() {
    BootSettings kafka = new BootSettings().service(new SecuredKafka(List.of("one"), bundle()));
    assertThat(kafka.access().properties())
        .containsEntry("security.protocol", "SSL")
        .containsKeys("ssl.truststore.certificates", "ssl.keystore.key");
    BrokerAccessSettings rabbit =
        new BootSettings().service(new SecuredRabbit(RABBIT.getAddresses(), bundle())).access();
    rabbit.cleanUpAfterClose().run();
    assertEquals("amqps", rabbit.parseAddress().scheme());
    assertThat(rabbit.properties()).containsKeys("ssl.trust.store", "ssl.key.store");
  }

  @Test
  void tlsIsNeverLost() {
    new BootSettings("bowline.address=amqps://mq").service(RABBIT).isRefused("asks for TLS");
    new BootSettings("bowline.address=amqps://mq").service(KAFKA).isRefused("asks for TLS");
    new BootSettings("bowline.address=kafka://one?security.protocol=SSL")
        .service(KAFKA)
        .isRefused("bowline.address asks for TLS");
    new BootSettings("bowline.properties.security.protocol=PLAINTEXT")
        .service(new SecuredKafka(List.of("one"), bundle()))
        .isRefused("the service connection asks for TLS");
    assertThat(
            new BootSettings("spring.kafka.security.protocol=SSL")
                .service(KAFKA)
                .access()
                .properties())
        .containsEntry("security.protocol", "SSL");
  }

  @Test
  void aBundleWithManagersOfItsOwnIsRefused() {
    new BootSettings()
        .service(new SecuredKafka(List.of("one"), SslBundle.systemDefault()))
        .isRefused("managers of its own");
  }

  @Test
  void twoAreRefusedUntilTheAddressChooses() {
    BootSettings settings = new BootSettings().service(KAFKA).service(RABBIT);
    settings.isRefused("both Kafka and RabbitMQ", "bowline.address");
    settings.with("bowline.address=rabbitmq://any");
    assertEquals(List.of("mq:5672"), settings.access().parseAddress().hosts(1));
  }

  @Test
  void theQueuesOfTheAddressAndOfPropertiesWithoutBracketsAreKept() {
    BootSettings settings =
        new BootSettings("bowline.properties.queue.shop.Orders/mail_2=b")
            .with("bowline.address=rabbitmq://any?queue.orders/billing=a")
            .service(RABBIT);
    assertEquals(
        Map.of("queue.orders/billing", "a", "queue.shop.Orders/mail_2", "b"),
        settings.access().properties());
  }
}
