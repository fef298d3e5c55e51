// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import static io.bowline.audit.TopicAudit.FOR_EVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.Bowline;
import io.bowline.audit.Finding.Status;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.kafka.Member;
import io.bowline.kafka.PlainKafka;
import io.bowline.kafka.SecuredKafka;
import io.bowline.kafka.engine.connect.BatchedAdminLookups;
import io.bowline.kafka.engine.connect.KafkaClientSettings;
import io.bowline.kafka.engine.connect.LookupBatcher;
import io.bowline.kafka.engine.connect.SharedAdminClient;
import io.bowline.message.Message;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.Disclosure;
import io.bowline.testkit.servers.LocalKafkaListener;
import io.bowline.testkit.tls.TestCertificates;
import io.bowline.transport.Credentials;
import io.bowline.transport.Growable;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Part.State;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.LogTrimming;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.slf4j.LoggerFactory;

/** Which clients are let in, which error the others get, and that no error contains a secret. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KafkaSecurityIT {
  private static final String USER = "susan";
  private static final String TOPICS = "secured-";

  /** Longer than a test may last, so that no refusal seen here came from its end. */
  private static final Duration CONNECT = Duration.ofHours(3);

  private static final Logger OURS = (Logger) LoggerFactory.getLogger("io.bowline");

  private final ListAppender<ILoggingEvent> logged = new ListAppender<>();
  private final List<Throwable> thrown = new CopyOnWriteArrayList<>();
  private final String topic = TOPICS + PlainKafka.name();
  private final SecuredKafka kafka = new SecuredKafka();

  @BeforeAll
  void grant() {
    kafka.user(USER, SecuredKafka.SECRET);
    for (String user :
        List.of(USER, LocalKafkaListener.PLAIN_USER, "CN=" + TestCertificates.CLIENT_NAME)) {
      kafka.grant(user, TOPICS, AclOperation.ALL);
    }
    kafka.grant("ANONYMOUS", TOPICS, AclOperation.ALL);
    try (Transport transport =
        Transports.open(kafka.at(LocalKafkaListener.TLS, SecuredKafka.trusting()))) {
      transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    }
  }

  @AfterAll
  void end() {
    kafka.close();
  }

  @BeforeEach
  void listen() {
    logged.list.clear(); // all tests share this instance
    logged.start();
    OURS.setLevel(Level.DEBUG);
    OURS.addAppender(logged);
  }

  @AfterEach
  void noSecretWasPrinted() {
    OURS.detachAppender(logged);
    OURS.setLevel(null);
    StringBuilder all = new StringBuilder();
    thrown.forEach(each -> all.append(Disclosure.of(each)));
    for (ILoggingEvent event : logged.list) {
      all.append(event.getFormattedMessage()).append('\n');
      if (event.getThrowableProxy() instanceof ch.qos.logback.classic.spi.ThrowableProxy proxy) {
        all.append(Disclosure.of(proxy.getThrowable()));
      }
    }
    for (String secret : List.of(SecuredKafka.SECRET, TestCertificates.get().password(), "wr0ng")) {
      assertFalse(all.toString().contains(secret), () -> "a secret in: " + all);
    }
  }

  private void sends(TransportConfig config) {
    try (Transport transport = Transports.open(config)) {
      assertEquals(1, transport.lanes(topic));
      transport.send(PlainKafka.message(topic, 0, "key", "body")).join();
    }
  }

  private String refused(TransportConfig config) {
    TransportException refused =
        assertThrows(
            TransportException.class,
            () -> Transports.open(config.connectTimeout(CONNECT)).close());
    thrown.add(refused);
    assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
    return String.valueOf(refused.getMessage());
  }

  @Test
  void tlsByAGoodCertificate() {
    sends(kafka.at(LocalKafkaListener.TLS, SecuredKafka.trusting()));
  }

  @Test
  void aClientWithItsCertificate() {
    sends(kafka.at(LocalKafkaListener.MUTUAL_TLS, SecuredKafka.withCertificate()));
  }

  @Test
  void scramByProperties() {
    sends(kafka.at(LocalKafkaListener.SASL_TLS, SecuredKafka.scram(USER, SecuredKafka.SECRET)));
    sends(kafka.at(LocalKafkaListener.SASL_CLEAR, SecuredKafka.scram(USER, SecuredKafka.SECRET)));
  }

  @Test
  void scramAndPlainByTheAddress() {
    String encoded = "s3cret-%22quoted%22-Gr%C3%BC%C3%9Fe";
    Map<String, String> scram = new HashMap<>(SecuredKafka.trusting());
    scram.put("sasl.mechanism", "SCRAM-SHA-512");
    sends(kafka.at(USER + ":" + encoded + "@", LocalKafkaListener.SASL_TLS, scram));
    Map<String, String> plain = new HashMap<>(SecuredKafka.trusting());
    plain.put("sasl.mechanism", "PLAIN");
    String login = LocalKafkaListener.PLAIN_USER + ":" + LocalKafkaListener.plainPassword() + "@";
    sends(kafka.at(login, LocalKafkaListener.SASL_TLS, plain));
    sends(kafka.at(login, LocalKafkaListener.SASL_CLEAR, plain));
  }

  @Test
  void plainByASupplier() {
    Credentials login =
        Credentials.of(LocalKafkaListener.PLAIN_USER, LocalKafkaListener.plainPassword());
    TransportConfig config =
        kafka.at(LocalKafkaListener.SASL_CLEAR, Map.of("sasl.mechanism", "PLAIN"));
    sends(config.credentials(() -> login));
    refused(config.credentials(() -> Credentials.of(login.user(), "wr0ng")));
  }

  @Test
  void aGroupThatMayNotBeReadFailsTheStart() {
    try (Transport transport = with("groupless", AclOperation.READ)) {
      TransportException refused =
          assertThrows(TransportException.class, () -> new Member(transport, topic, "forbidden"));
      assertEquals(Verdict.REFUSED, refused.verdict());
      assertTrue(refused.toString().contains("group forbidden"), refused::toString);
    }
  }

  @Test
  void aDeniedOrMissingNameDoesNotFailTheOthersOfItsRequest() {
    kafka.plain.commit(topic, topic, 0);
    kafka.grantGroup("batcher", topic, AclOperation.DESCRIBE);
    with("batcher", AclOperation.DESCRIBE).close();
    KafkaClientSettings settings =
        KafkaClientSettings.of(
            kafka.at(
                LocalKafkaListener.SASL_TLS, SecuredKafka.scram("batcher", SecuredKafka.SECRET)));
    SharedAdminClient admin =
        new SharedAdminClient(() -> Admin.create(settings.forAdmin()), settings);
    try {
      BatchedAdminLookups lookups =
          new BatchedAdminLookups(admin, Patience.limit(), LookupBatcher.RequestPace.PERIODIC);
      // The first of each kind is sent at once, and the others together.
      List<String> names = List.of(topic, "denied", TOPICS + "missing", topic);
      List<Boolean> expected = List.of(true, false, false, true);
      assertEquals(expected, succeeded(names.stream().map(lookups::topic)));
      assertEquals(expected, succeeded(names.stream().map(lookups::commitsForAllTopics)));
      List<TopicPartition> lanes = names.stream().map(name -> new TopicPartition(name, 0)).toList();
      assertEquals(
          expected,
          succeeded(
              lanes.stream().map(lookups.offsets(BatchedAdminLookups.OffsetKind.END, lanes))));
    } finally {
      admin.close(Duration.ZERO);
    }
  }

  private static List<Boolean> succeeded(Stream<CompletableFuture<?>> lookups) {
    List<CompletableFuture<?>> started = lookups.toList();
    return started.stream().map(one -> one.handle((_, failure) -> failure == null).join()).toList();
  }

  @Test
  void aWrongPassword() {
    String why = refused(kafka.at(LocalKafkaListener.SASL_TLS, SecuredKafka.scram(USER, "wr0ng")));
    assertTrue(why.contains("SaslAuthenticationException"), why);
    assertTrue(why.contains("Check user and password"), why);
    String plain =
        refused(
            kafka.at(
                LocalKafkaListener.PLAIN_USER + ":wr0ng@",
                LocalKafkaListener.SASL_CLEAR,
                Map.of("sasl.mechanism", "PLAIN")));
    assertTrue(plain.contains("SaslAuthenticationException"), plain);
  }

  @Test
  void aLineBreakAfterAPasswordIsNamed() {
    for (TransportConfig config :
        List.of(
            kafka.at(LocalKafkaListener.SASL_TLS, SecuredKafka.scram(USER, "wr0ng\n")),
            kafka.at(
                LocalKafkaListener.PLAIN_USER + ":wr0ng\n@",
                LocalKafkaListener.SASL_CLEAR,
                Map.of("sasl.mechanism", "PLAIN")))) {
      String why = refused(config);
      assertTrue(why.contains("There is a line break at the end of"), why);
    }
  }

  @Test
  void anExpiredCertificate() {
    String why = refused(kafka.at(LocalKafkaListener.EXPIRED, SecuredKafka.trusting()));
    assertTrue(why.contains("CertificateExpired"), why);
  }

  @Test
  void anUntrustedCertificate() {
    String why = refused(kafka.at(LocalKafkaListener.UNTRUSTED, SecuredKafka.trusting()));
    assertTrue(why.contains("certification path"), why);
    refused(kafka.at(LocalKafkaListener.TLS, SecuredKafka.trustingOthers()));
  }

  @Test
  void aClientWithoutTheCertificateItNeeds() {
    refused(kafka.at(LocalKafkaListener.MUTUAL_TLS, SecuredKafka.trusting()));
  }

  @Test
  void plaintextAtATlsListener() {
    for (String protocol : List.of("PLAINTEXT", "SASL_PLAINTEXT")) {
      Map<String, String> properties = new HashMap<>(SecuredKafka.scram(USER, SecuredKafka.SECRET));
      properties.put("security.protocol", protocol);
      String why = refused(kafka.at(LocalKafkaListener.TLS, properties));
      assertTrue(why.contains("security.protocol"), why);
    }
  }

  @Test
  void tlsAtAPlaintextListener() {
    Map<String, String> properties = new HashMap<>(SecuredKafka.trusting());
    properties.put("security.protocol", "SSL");
    String why = refused(kafka.at(LocalKafkaListener.SASL_CLEAR, properties));
    assertTrue(why.contains("security.protocol"), why);
  }

  @Test
  void noLoginAtAListenerThatRequiresOne() {
    String why =
        refused(kafka.at(LocalKafkaListener.SASL_CLEAR, Map.of("security.protocol", "PLAINTEXT")));
    assertTrue(why.contains("security.protocol"), why);
  }

  @Test
  void aMissingRightIsRefusedAtOnceAndInNoLoop() {
    String reader = "rita";
    kafka.user(reader, SecuredKafka.SECRET);
    kafka.grant(reader, TOPICS, AclOperation.DESCRIBE);
    TransportConfig config =
        kafka.at(LocalKafkaListener.SASL_TLS, SecuredKafka.scram(reader, SecuredKafka.SECRET));
    try (Transport transport = Transports.open(config)) {
      assertEquals(1, transport.lanes(topic));
      int refused = 0;
      int unknown = 0;
      while (refused < 3) {
        TransportException failure =
            failure(transport.send(PlainKafka.message(topic, 0, "k", "b")));
        String why = String.valueOf(failure.getMessage());
        if (failure.verdict() == Verdict.UNKNOWN && unknown < 9) {
          // The answer came while the client took the message, and its exception proves nothing.
          assertTrue(why.contains("in an error state"), why);
          unknown++;
        } else if (failure.verdict() == Verdict.NOT_STORED) {
          boolean replaced = why.contains("is not open yet");
          assertTrue(replaced || why.contains("not present in metadata"), why);
          LockSupport.parkNanos(1_000_000);
        } else {
          assertEquals(Verdict.REFUSED, failure.verdict(), why);
          assertTrue(why.contains("Write on topic") || why.contains("Write on the topic"), why);
          refused++;
        }
      }
      kafka.grant(reader, TOPICS, AclOperation.WRITE);
      PlainKafka.await(() -> isStored(transport));
    }
  }

  @Test
  void aMissingRightForOneTopicOfSeveral() {
    String other = "other-" + PlainKafka.name();
    kafka.grant(USER, "other-", AclOperation.DESCRIBE);
    kafka.grant("ANONYMOUS", "other-", AclOperation.ALL);
    try (Transport maker =
            Transports.open(kafka.at(LocalKafkaListener.TLS, SecuredKafka.trusting()));
        Transport transport =
            Transports.open(
                kafka.at(
                    LocalKafkaListener.SASL_TLS, SecuredKafka.scram(USER, SecuredKafka.SECRET)))) {
      maker.admin().ensure(TopicSpec.of(other).lanes(1));
      assertEquals(1, transport.lanes(other));
      assertEquals(1, transport.lanes(topic));
      TransportException refused = failure(transport.send(PlainKafka.message(other, 0, "k", "b")));
      assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
      assertTrue(isStored(transport), "other topics go on");
    }
  }

  @Test
  void aRightThatIsTakenAwayRefusesOnlyItsTopicUntilItIsBack() {
    String own = "revoked-" + PlainKafka.name();
    try (Transport maker = Transports.open(Patience.config(kafka.server.address()))) {
      maker.admin().ensure(TopicSpec.of(own).lanes(1));
    }
    kafka.grant("rachel", own, AclOperation.WRITE);
    try (Transport transport = with("rachel", AclOperation.WRITE)) {
      BooleanSupplier stores =
          () ->
              transport
                  .send(PlainKafka.message(own, 0, "k", "b"))
                  .handle((receipt, _) -> receipt != null)
                  .join();
      PlainKafka.await(stores);
      PlainKafka.await(() -> isStored(transport));
      long before = kafka.plain.end(topic, 0);
      kafka.revokeAll(own);
      List<CompletableFuture<Receipt>> others = new ArrayList<>();
      List<CompletableFuture<Receipt>> refused = new ArrayList<>();
      PlainKafka.await(() -> !stores.getAsBoolean());
      for (int i = 0; i < 500; i++) {
        refused.add(transport.send(PlainKafka.message(own, 0, "k", "b")));
        others.add(transport.send(PlainKafka.message(topic, 0, "k", "b")));
      }
      others.forEach(CompletableFuture::join);
      assertEquals(before + others.size(), kafka.plain.end(topic, 0));
      for (CompletableFuture<Receipt> send : refused) {
        TransportException failure = failure(send);
        assertFalse(
            failure.isOfMessage() || failure.verdict() == Verdict.UNKNOWN, failure::toString);
      }
      kafka.grant("rachel", own, AclOperation.WRITE);
      PlainKafka.await(stores);
    }
  }

  @Test
  void aServiceThatMayOnlyReadOpensNoProducer() {
    String reader = "reader";
    String group = TOPICS + "readers";
    kafka.user(reader, SecuredKafka.SECRET);
    kafka.grant(reader, TOPICS, AclOperation.READ);
    kafka.grantGroup(reader, group, AclOperation.READ);
    sends(kafka.at(LocalKafkaListener.TLS, SecuredKafka.trusting()));
    Map<String, String> properties = new HashMap<>(SecuredKafka.scram(reader, SecuredKafka.SECRET));
    properties.put("client.id", reader);
    TransportConfig config = kafka.at(LocalKafkaListener.SASL_TLS, properties);
    AtomicInteger read = new AtomicInteger();
    try (Transport transport = Transports.open(config)) {
      ReliableConsumer consumer =
          new ConsumerBuilder(new Connected(transport, config, _ -> {}), topic, group)
              .start(_ -> read.incrementAndGet());
      PlainKafka.await(() -> read.get() > 0);
      assertEquals(List.of(), producerThreads(reader));
      consumer.close(Patience.limit());
    }
  }

  @Test
  void aServiceThatMayOnlyReadTakesNoTransactionMarkerForCompaction() {
    String own = TOPICS + PlainKafka.name();
    try (Transport transport = reader("markers", own)) {
      kafka.plain.storeInTransaction(own, "a");
      kafka.plain.store(own, 0, "b");
      try (Member member = new Member(transport, own, own)) {
        member.receive("b");
        assertFalse(TransportCapabilityLookup.lossFacts(member.subscription).isCompacted());
      }
    }
    assertEquals(
        List.of(), logged.list.stream().filter(line -> line.getLevel() == Level.WARN).toList());
  }

  @Test
  @Tag("long")
  void aServiceThatMayOnlyReadNoticesCompaction() {
    String own = TOPICS + PlainKafka.name();
    try (Transport transport = reader("compaction", own)) {
      kafka.plain.set(own, "cleanup.policy", "compact");
      kafka.plain.set(own, "segment.ms", "1");
      kafka.plain.store(own, 0, "replaced", "kept");
      kafka.plain.store(own, 0, "last");
      try (KafkaConsumer<byte[], byte[]> plain = kafka.plain.consumer()) {
        plain.assign(List.of(new TopicPartition(own, 0)));
        PlainKafka.await(() -> {
          plain.seekToBeginning(plain.assignment());
          return plain.poll(Patience.limit()).iterator().next().offset() > 0;
        });
      }
      try (Member member = new Member(transport, own, own)) {
        assertFalse(
            TransportCapabilityLookup.lossFacts(member.subscription).isCompacted(),
            "the policy cannot be read");
        member.receive("last");
        assertTrue(TransportCapabilityLookup.lossFacts(member.subscription).isCompacted());
      }
    }
  }

  /** Creates a topic, and a user that may only read it, in a group of the topic's name. */
  private Transport reader(String user, String own) {
    try (Transport maker = Transports.open(Patience.config(kafka.server.address()))) {
      maker.admin().ensure(TopicSpec.of(own).lanes(1));
    }
    logged.list.clear();
    kafka.grantGroup(user, own, AclOperation.READ);
    return with(user, AclOperation.READ);
  }

  private static List<String> producerThreads(String client) {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.equals("kafka-producer-network-thread | " + client))
        .toList();
  }

  @Test
  void deadLettersAreListedWithoutAGroupAndReplayedOnlyWithOne() {
    String own = TOPICS + PlainKafka.name();
    String dead = own + ".dead";
    TopicSpec spec = TopicSpec.of(own).lanes(1).groups(own).deadLetters(dead);
    with("looker", AclOperation.READ, AclOperation.WRITE).close();
    Bowline.Builder builder =
        Bowline.at("kafka://" + kafka.server.hostOf(LocalKafkaListener.SASL_TLS))
            .connectTimeout(Patience.connect())
            .property("security.protocol", "SASL_SSL");
    SecuredKafka.scram("looker", SecuredKafka.SECRET).forEach(builder::property);
    try (Bowline owner = Patience.connect(kafka.server.address());
        Bowline looker = builder.connect()) {
      owner.admin().ensure(spec);
      kafka.plain.store(own, 0, "bad");
      ReliableConsumer failing =
          owner
              .consumer(spec, own)
              .start(_ -> {
                throw new Unprocessable("not yet");
              });
      PlainKafka.await(() -> kafka.plain.end(dead, 0) == 1);
      failing.close();
      String reader = TopicSpec.replayGroup(own);

      DeadLetterSummary all = looker.replay(dead, own).summary(Patience.limit());
      assertEquals(1, all.letters());
      assertTrue(all.complete() && String.valueOf(all.trouble()).contains(reader), all::toString);
      assertEquals(1, looker.replay(dead, own).read(Patience.limit(), _ -> {}).letters());
      TransportException refused =
          assertThrows(
              TransportException.class, () -> looker.replay(dead, own).all().run(Patience.limit()));
      assertTrue(refused.toString().contains(reader), refused::toString);
      assertEquals(1, kafka.plain.end(own, 0), "nothing was replayed");

      kafka.grantGroup("looker", reader, AclOperation.READ);
      PlainKafka.await(() -> looker.replay(dead, own).summary(Patience.limit()).trouble() == null);
      assertEquals(1, looker.replay(dead, own).all().run(Patience.limit()).replayed());
      assertEquals(0, looker.replay(dead, own).summary(Patience.limit()).letters());
    }
  }

  @Test
  void aServiceThatMayOnlyWriteSends() {
    try (Transport transport = with("writer", AclOperation.WRITE)) {
      assertEquals(1, transport.lanes(topic));
      PlainKafka.await(() -> isStored(transport));
    }
  }

  @Test
  void aGrowthWithoutAPermissionNamesItAndChangesNothing() {
    String own = TOPICS + PlainKafka.name();
    try (Transport transport = with("grower", AclOperation.CREATE, AclOperation.WRITE)) {
      transport.admin().ensure(TopicSpec.of(own).lanes(2));
      assertGrowthNeeds(
          transport, own, "ALTER, DESCRIBE_CONFIGS, READ on topic " + own, "on group");
      kafka.grantGroup("grower", KafkaTopicGrowth.growthRecordGroupOf(own), AclOperation.DESCRIBE);
      assertGrowthNeeds(transport, own, "ALTER, DESCRIBE_CONFIGS, READ on topic " + own);
      kafka.grant(
          "grower", own, AclOperation.ALTER, AclOperation.DESCRIBE_CONFIGS, AclOperation.READ);
      assertGrowthNeeds(
          transport, own, "Read on group " + KafkaTopicGrowth.growthRecordGroupOf(own));
      assertEquals(2, transport.capability(Growable.class).orElseThrow().lanes(own));

      try (Transport writer = with("shop", AclOperation.WRITE);
          ReliableProducer producer =
              new ProducerBuilder(
                      new Connected(writer, kafka.at(LocalKafkaListener.TLS, Map.of()), _ -> {}),
                      "shop")
                  .open()) {
        producer.send(Message.to(own).key("user-7").text("needs no right to the group")).join();
      }
    }
    assertEquals(
        List.of(), logged.list.stream().filter(line -> line.getLevel() == Level.WARN).toList());
  }

  /** Waits, since permissions take effect a moment after they are granted. */
  private static void assertGrowthNeeds(Transport transport, String topic, String... anyOf) {
    AtomicReference<String> said = new AtomicReference<>("");
    Patience.until(
        "the refusal names " + List.of(anyOf),
        () -> {
          TransportException refused =
              assertThrows(TransportException.class, () -> transport.admin().grow(topic, 4));
          assertEquals(Verdict.REFUSED, refused.verdict(), refused::toString);
          said.set(refused.toString());
          return Stream.of(anyOf).anyMatch(refused.toString()::contains);
        },
        said::get);
  }

  @Test
  void creatingTopicsNeedsOnlyCreateAndDescribe() {
    try (Transport transport = with("creator", AclOperation.CREATE, AclOperation.DESCRIBE)) {
      String created = TOPICS + PlainKafka.name();
      Provisioning made = transport.admin().ensure(TopicSpec.of(created).lanes(2));
      assertEquals(1, made.parts(State.MADE).size(), made::toString);
    }
  }

  @Test
  void theAuditReadsEverythingWithTheRightsToDescribe() {
    AclOperation[] rights = {AclOperation.DESCRIBE, AclOperation.DESCRIBE_CONFIGS};
    String auditor = "auditor";
    String group = TOPICS + "audited";
    kafka.grantCluster(auditor, rights);
    kafka.grantGroup(auditor, group, AclOperation.DESCRIBE);
    kafka.grant(auditor, "__consumer_offsets", AclOperation.DESCRIBE);
    kafka.plain.commit(group, topic, 0);
    try (Transport transport = with(auditor, rights)) {
      List<String> unread =
          transport.admin().audit(topic).findings(Status.UNVERIFIABLE).stream()
              .map(finding -> finding.check().name())
              .toList();
      assertEquals(List.of("racks"), unread, "this broker has no rack");
      assertNotNull(transport.admin().backlog(topic, group));
    }
  }

  /** A transport of a new user that may do no more with these topics. */
  private Transport with(String user, AclOperation... rights) {
    kafka.user(user, SecuredKafka.SECRET);
    kafka.grant(user, TOPICS, rights);
    return Transports.open(
        kafka.at(LocalKafkaListener.SASL_TLS, SecuredKafka.scram(user, SecuredKafka.SECRET)));
  }

  @Test
  void deadLettersKeepTheDefaultRetentionOnlyIfTheClusterRefusesAnother() {
    TopicStorage month = TopicStorage.defaults().retention(Duration.ofDays(30));
    String hidden = TOPICS + PlainKafka.name();
    String refused = "managed-" + PlainKafka.name();
    String allowed = TOPICS + PlainKafka.name();
    try (Transport operator = Transports.open(Patience.config(kafka.server.address()));
        Transport blind = with("blind", AclOperation.CREATE, AclOperation.DESCRIBE);
        Transport seeing =
            with(
                "seeing",
                AclOperation.CREATE,
                AclOperation.DESCRIBE,
                AclOperation.DESCRIBE_CONFIGS)) {
      TopicSpec spec = TopicSpec.of(TOPICS + PlainKafka.name()).lanes(1);
      blind.admin().ensure(spec.deadLetters(hidden), month);
      operator.admin().ensure(spec.deadLetters(refused), month);
      seeing.admin().ensure(spec.deadLetters(allowed), month);
      Map.of(hidden, FOR_EVER, refused, Duration.ofDays(7), allowed, FOR_EVER)
          .forEach((dead, kept) ->
              assertEquals(
                  Optional.of(kept), operator.admin().audit(dead).retention().value(), dead));
    }
  }

  @Test
  void aLoginThatCannotSeeEveryGroupOrDeleteRecordsTrimsNothing() {
    String dead = TOPICS + PlainKafka.name();
    try (Transport cleaner = with("cleaner", AclOperation.ALL);
        Transport reader = with("peruser", AclOperation.READ, AclOperation.DESCRIBE_CONFIGS)) {
      cleaner.admin().ensure(TopicSpec.of(topic).lanes(1).deadLetters(dead));
      assertFalse(reader.capability(LogTrimming.class).orElseThrow().mayTrim(dead));
      LogTrimming trimming = cleaner.capability(LogTrimming.class).orElseThrow();
      assertTrue(trimming.mayTrim(dead));
      String said =
          assertThrows(TransportException.class, () -> trimming.allReaders(dead)).toString();
      assertTrue(said.contains("DESCRIBE on the cluster"), said);
    }
  }

  @Test
  void aTopicIsCreatedWithoutTheSettingsThatAClusterRefuses() {
    String managed = "managed-" + PlainKafka.name();
    try (Transport transport = Transports.open(Patience.config(kafka.server.address()))) {
      Provisioning made = transport.admin().ensure(TopicSpec.of(managed).lanes(2));
      assertEquals(2, transport.lanes(managed));
      assertTrue(made.toString().contains("2 lanes, 1 replicas, {}"), made::toString);
      // Kafka's own defaults are as wanted here.
      assertEquals(2, made.parts(State.PRESENT).size(), made::toString);
    }
  }

  @Test
  @Tag("long")
  void aLoginThatIsTakenAwayEndsInRefusalsAndComesBack() {
    String guest = "gerda";
    kafka.user(guest, SecuredKafka.SECRET);
    kafka.grant(guest, TOPICS, AclOperation.ALL);
    TransportConfig config =
        kafka.at(LocalKafkaListener.SASL_TLS, SecuredKafka.scram(guest, SecuredKafka.SECRET));
    try (Transport transport = Transports.open(config)) {
      PlainKafka.await(() -> isStored(transport));
      kafka.remove(guest);
      kafka.server.kill();
      kafka.server.start();
      long start = System.nanoTime();
      PlainKafka.await(() -> {
        TransportException failure =
            failure(transport.send(PlainKafka.message(topic, 0, "k", "b")));
        assertFalse(failure.isOfMessage(), failure::toString);
        return failure.verdict() == Verdict.REFUSED;
      });
      long millis = (System.nanoTime() - start) / 1_000_000;
      System.out.printf("[bowline] A login taken away was refused after %d ms%n", millis);
      kafka.user(guest, SecuredKafka.SECRET);
      PlainKafka.await(() -> isStored(transport));
    }
  }

  private boolean isStored(Transport transport) {
    CompletableFuture<Receipt> send = transport.send(PlainKafka.message(topic, 0, "k", "b"));
    return send.handle((receipt, _) -> receipt != null).join();
  }

  private TransportException failure(CompletableFuture<Receipt> send) {
    CompletionException failed = assertThrows(CompletionException.class, send::join);
    TransportException failure = assertInstanceOf(TransportException.class, failed.getCause());
    thrown.add(failure);
    return failure;
  }
}
