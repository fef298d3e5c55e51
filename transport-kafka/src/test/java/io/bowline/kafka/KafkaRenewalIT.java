// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.Bowline;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalKafkaListener;
import io.bowline.testkit.tls.TestCertificates;
import io.bowline.transport.Credentials;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Certificates and logins change under a service that sends, consumes and lists topics. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KafkaRenewalIT {
  private static final TestCertificates CERTIFICATES = TestCertificates.get();
  private static final Logger OURS = (Logger) LoggerFactory.getLogger("io.bowline");

  /** The listener on which a login lasts 3 s. */
  private static final LocalKafkaListener SHORT_SESSIONS = LocalKafkaListener.SASL_CLEAR;

  private final Path folder;
  private final Path brokerKey;
  private final SecuredKafka kafka;
  private final ListAppender<ILoggingEvent> logged = new ListAppender<>();
  private final AtomicInteger logins = new AtomicInteger();
  private volatile Credentials login = Credentials.of("", "");
  private String topic = "";

  KafkaRenewalIT(@TempDir Path folder) throws IOException {
    this.folder = folder;
    brokerKey = Files.copy(CERTIFICATES.server().keyStore(), folder.resolve("broker.p12"));
    kafka =
        new SecuredKafka(
            Map.of(
                "listener.name.sasltls.ssl.keystore.location",
                brokerKey.toString(),
                "listener.name.saslclear.scram-sha-512.connections.max.reauth.ms",
                "3000"));
  }

  @BeforeEach
  void prepare() {
    topic = PlainKafka.name();
    login = newUser();
    try (Bowline owner = Patience.connect(kafka.server.address())) {
      owner.admin().ensure(TopicSpec.of(topic).lanes(2));
    }
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    OURS.addAppender(logged);
  }

  @AfterEach
  void stopListening() {
    OURS.detachAppender(logged);
  }

  @AfterAll
  void end() {
    kafka.close();
  }

  /** Returns once the broker knows the user: it applies changes in their order. */
  private Credentials newUser() {
    Credentials user = Credentials.of(PlainKafka.name(), UUID.randomUUID().toString());
    kafka.grant(user.user(), topic, AclOperation.READ, AclOperation.WRITE);
    kafka.grantGroup(user.user(), topic, AclOperation.READ);
    kafka.user(user.user(), user.password());
    PlainKafka.await(() ->
        PlainKafka.get(kafka.plain.admin.describeUserScramCredentials().users())
            .contains(user.user()));
    return user;
  }

  private Bowline.Builder at(LocalKafkaListener listener) {
    return Bowline.at("kafka://" + kafka.server.hostOf(listener))
        .connectTimeout(Patience.connect())
        .property("security.protocol", listener.protocol())
        .property("sasl.mechanism", "SCRAM-SHA-512");
  }

  private Credentials supply() {
    logins.incrementAndGet();
    return login;
  }

  private List<String> failedLogins() {
    return logged.list.stream()
        .map(line ->
            line + (line.getThrowableProxy() == null ? "" : line.getThrowableProxy().getMessage()))
        .filter(line -> line.contains("AuthenticationException"))
        .toList();
  }

  @Test
  void newConnectionsUseTheRenewedAuthorityAndLogin() throws IOException {
    Path trust = Files.copy(CERTIFICATES.trustStore(), folder.resolve("trust.p12"));
    Bowline.Builder builder = at(LocalKafkaListener.SASL_TLS).credentials(this::supply);
    SecuredKafka.trust(trust).forEach(builder::property);
    try (Service service = new Service(builder)) {
      Credentials next = newUser();
      kafka.server.kill();
      Files.copy(
          CERTIFICATES.untrusted().keyStore(), brokerKey, StandardCopyOption.REPLACE_EXISTING);
      Files.copy(CERTIFICATES.otherTrustStore(), trust, StandardCopyOption.REPLACE_EXISTING);
      login = next;
      kafka.server.start();
      service.assertWorks();
      assertEquals(List.of(), failedLogins());

      // Only the new user may use this topic, so producer and admin have logged in as that one.
      String reserved = "reserved-" + topic;
      kafka.grant(next.user(), reserved, AclOperation.ALL);
      try (Bowline owner = Patience.connect(kafka.server.address())) {
        owner.admin().ensure(TopicSpec.of(reserved).lanes(1));
      }
      service.producer.send(Message.to(reserved).key("k").text("new user")).join();
    }
  }

  @Test
  @Tag("long")
  void reauthenticationIsNotNoticed() {
    try (Service service = new Service(at(SHORT_SESSIONS).credentials(this::supply))) {
      service.sendThroughSeveralSessions();
      service.assertWorks();
      assertEquals(service.sent, service.handled);
      assertEquals(List.of(), failedLogins());
    }
  }

  /** The broker refuses another user on an open connection, so each must be replaced. */
  @Test
  @Tag("long")
  void anotherUserAtReauthenticationFailsNoSend() {
    try (Service service = new Service(at(SHORT_SESSIONS).credentials(this::supply))) {
      String old = login.user();
      login = newUser();
      service.sendThroughSeveralSessions();
      kafka.remove(old);
      service.sendThroughSeveralSessions();
      service.assertWorks();
    }
  }

  @Test
  @Tag("long")
  void aPasswordThatIsSuppliedLateEndsTheOutage() {
    try (Service service = new Service(at(SHORT_SESSIONS).credentials(this::supply))) {
      kafka.user(login.user(), "renewed");
      service.awaitRefusal();
      login = Credentials.of(login.user(), "renewed");
      service.assertWorks();
    }
  }

  @Test
  @Tag("long")
  void aPasswordFromAConfigProviderIsReadAgainAfterARefusal() throws IOException {
    Path file = Files.writeString(folder.resolve("login"), "password=" + login.password());
    Bowline.Builder builder =
        at(SHORT_SESSIONS)
            .property("config.providers", "file")
            .property("config.providers.file.class", FileConfigProvider.class.getName());
    SecuredKafka.scram(login.user(), "${file:" + file + ":password}").forEach(builder::property);
    try (Service service = new Service(builder)) {
      kafka.user(login.user(), "renewed");
      service.awaitRefusal();
      Files.writeString(file, "password=renewed");
      service.assertWorks();
    }
  }

  private final class Service implements AutoCloseable {
    final List<String> sent = new ArrayList<>();
    final List<String> handled = new CopyOnWriteArrayList<>();
    final Bowline bowline;
    final ReliableProducer producer;
    final ReliableConsumer consumer;

    Service(Bowline.Builder builder) {
      bowline = builder.connect();
      producer = bowline.producer("shop").open();
      consumer = bowline.consumer(topic, topic).start(message -> handled.add(message.text()));
      assertWorks();
    }

    void send(ReliableProducer by) {
      String text = "message " + sent.size();
      by.send(Message.to(topic).key("k").text(text)).join();
      sent.add(text);
    }

    /** The service has about six connections. */
    void sendThroughSeveralSessions() {
      int enough = logins.get() + 20;
      Patience.until(
          "the connections have logged in again",
          () -> {
            send(producer);
            try (ReliableProducer lookingUp = bowline.producer("starting").open()) {
              send(lookingUp);
            }
            return logins.get() >= enough;
          },
          logins::get);
    }

    void awaitRefusal() {
      Patience.until("the refusal is logged", () -> !failedLogins().isEmpty());
      PlainKafka.await(() -> consumer.health().status() == Health.Status.DEGRADED);
      PlainKafka.await(() -> !adminWorks());
    }

    void assertWorks() {
      Patience.until("the admin client works", this::adminWorks);
      send(producer);
      Patience.until("all is handled", () -> handled.containsAll(sent), consumer::health);
      assertEquals(sent, handled.stream().distinct().toList());
      Patience.until(
          "the consumer is UP",
          () -> consumer.health().status() == Health.Status.UP,
          consumer::health);
    }

    private boolean adminWorks() {
      try {
        return bowline.admin().topics().contains(topic);
      } catch (TransportException _) {
        return false;
      }
    }

    @Override
    public void close() {
      bowline.close();
    }
  }
}
