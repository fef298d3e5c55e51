// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import static io.bowline.rocketmq.SecuredRocket.BOSS;
import static io.bowline.rocketmq.SecuredRocket.CERTIFICATES;
import static io.bowline.rocketmq.SecuredRocket.PASSWORD;
import static io.bowline.rocketmq.SecuredRocket.assertSays;
import static io.bowline.rocketmq.SecuredRocket.openAt;
import static io.bowline.rocketmq.SecuredRocket.refusal;
import static io.bowline.rocketmq.SecuredRocket.trusting;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.audit.Audited;
import io.bowline.audit.Durability;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import io.bowline.rocketmq.FakeProxy;
import io.bowline.rocketmq.Reading;
import io.bowline.rocketmq.RocketTransportProvider;
import io.bowline.rocketmq.SecuredRocket;
import io.bowline.rocketmq.engine.connect.RocketClient;
import io.bowline.rocketmq.engine.connect.RocketErrorClassifier;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.rocketmq.engine.message.RocketNames;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.Disclosure;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.tls.TestCertificates;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Credentials;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.TopicAuditor;
import io.bowline.transport.engine.TopicTask;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.remoting.exception.RemotingException;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** On a RocketMQ that asks who calls and that shows a certificate. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("long")
final class RocketSecurityIT {
  private static final String ALL_GROUPS = "Group:*";

  @TempDir static Path shown;
  private static SecuredRocket secured;
  private static LocalRocket server;

  private final String topic = "secure." + UUID.randomUUID();

  @BeforeAll
  static void start() throws Exception {
    secured = new SecuredRocket(shown);
    server = secured.server();
  }

  @AfterAll
  static void stop() {
    secured.close();
  }

  private static Outgoing message(String topic, String text) {
    return new Outgoing(text, topic, 0, "k", Map.of(), text.getBytes(UTF_8));
  }

  @Test
  @Order(1)
  void aKnownUserSendsAndReceivesOverTls() {
    try (Transport transport = secured.open()) {
      transport.admin().ensure(TopicSpec.of(topic).groups("g"));
      transport.send(message(topic, "hello")).join();
      try (Subscription reader =
          transport.subscribe(new SubscriptionSpec(topic, "g", 10), Reading.ANY_LANE)) {
        List<Delivery> got = Reading.receive(reader, some -> !some.isEmpty());
        assertEquals("hello", Reading.text(got.getFirst()));
      }
    }
  }

  @Test
  @Order(1)
  void authoritiesMayBeNamedAsPem() {
    Map<String, String> pem =
        Map.of(
            "ssl", "true",
            "ssl.trust.store", CERTIFICATES.authority().toString(),
            "ssl.trust.store.type", "PEM");
    secured.open(BOSS + ":" + PASSWORD + "@", pem).close();
  }

  @Test
  @Order(1)
  void wrongCredentialsAreRefusedAtOnce() {
    Map<String, String> tls = trusting(CERTIFICATES.trustStore());
    assertSays(
        secured.refusal(BOSS + ":wrong@", tls), "does not accept these credentials", "signature");
    assertSays(
        secured.refusal("nobody:wrong@", tls), "does not accept these credentials", "nobody");
    assertSays(secured.refusal("", tls), "does not accept these credentials");
    assertSays(secured.refusal("", Map.of("ssl", "false")), "does not accept these credentials");
  }

  @Test
  @Order(1)
  void anUntrustedCertificateIsRefusedAtOnce() {
    String credentials = BOSS + ":" + PASSWORD + "@";
    assertSays(
        secured.refusal(credentials, trusting(CERTIFICATES.otherTrustStore())),
        "not trusted",
        "ssl.trust.store");
    assertSays(
        secured.refusal(credentials, Map.of("ssl", "true")), "not trusted", "ssl.trust.store");
  }

  @Test
  @Order(1)
  void aCertificateForAnotherHostIsRefusedAtOnce() throws IOException {
    try (FakeProxy other = new FakeProxy("127.0.0.2", CERTIFICATES.server())) {
      String elsewhere = "rocketmq://127.0.0.2:" + other.port();
      assertSays(
          refusal(elsewhere, "", trusting(CERTIFICATES.trustStore())),
          "127.0.0.2",
          "not for this host");
    }
  }

  /** The address of a scripted proxy, with the real name server. */
  private static String addressOf(FakeProxy proxy) {
    return "rocketmq://127.0.0.1:" + proxy.port() + "?namesrv=" + nameServer();
  }

  private static String nameServer() {
    return String.valueOf(BrokerAddress.parse(server.address()).query().get("namesrv"));
  }

  @Test
  @Order(1)
  void anUntrustedNameServerIsRefusedAtOnceUnlessTlsIsOnlyForProxies() throws IOException {
    try (FakeProxy proxy = new FakeProxy("127.0.0.1", CERTIFICATES.untrusted())) {
      String credentials = BOSS + ":" + PASSWORD + "@";
      Map<String, String> options = new HashMap<>(trusting(CERTIFICATES.otherTrustStore()));
      assertSays(
          refusal(addressOf(proxy), credentials, options),
          nameServer(),
          "tls.server.certPath",
          "ssl=proxy");

      options.put("ssl", "proxy");
      try (Transport transport = openAt(addressOf(proxy), credentials, options)) {
        assertSays(transport.admin().versions().toString(), "RocketMQ V5");
      }
    }
  }

  @Test
  @Order(1)
  void aBrokerNeedsATrustedCertificateForItsAddress() throws Exception {
    assertSays(askForStatistics(server.broker(), CERTIFICATES.trustStore(), false), "answered");
    assertSays(
        askForStatistics(server.broker(), CERTIFICATES.otherTrustStore(), false),
        "certification path",
        "ssl=proxy");
    try (FakeProxy other = new FakeProxy("127.0.0.2", CERTIFICATES.server())) {
      assertSays(
          askForStatistics("127.0.0.2:" + other.port(), CERTIFICATES.trustStore(), false),
          "No subject alternative names matching");
    }
  }

  @Test
  @Order(1)
  void anAddressThatWasChosenForAHostIsVerifiedAsThatHost() throws Exception {
    assertSays(
        askForStatistics(server.broker(), CERTIFICATES.trustStore(), true),
        "No subject alternative DNS name matching mq.example");
  }

  /** Returns "answered", or why the handshake with a broker's own port failed. */
  private static String askForStatistics(String broker, Path trustStore, boolean isChosenForHost)
      throws Exception {
    TransportConfig config = Patience.config(server.address()).properties(trusting(trustStore));
    RocketClient client = new RocketClient(RocketSettings.of(config));
    try {
      AdminTls tls = new AdminTls(client.authorities(), true);
      if (isChosenForHost) {
        tls.recordChosenAddresses("mq.example:9876", broker);
      }
      AclClientRPCHook signer = new AclClientRPCHook(new SessionCredentials(BOSS, PASSWORD));
      DefaultMQAdminExt tools = new DefaultMQAdminExt(signer, Patience.limit().toMillis());
      tools.setNamesrvAddr(nameServer());
      tools.setInstanceName("tls-" + UUID.randomUUID());
      tls.installIn(tools, signer);
      tools.start();
      long start = System.nanoTime();
      try {
        tools.fetchBrokerRuntimeStats(broker);
        return "answered";
      } catch (RemotingException failure) {
        return tls.describeFailureSince(start).orElse(failure.toString());
      } finally {
        close(tools);
      }
    } finally {
      client.close();
    }
  }

  @Test
  @Order(1)
  void aPortWithoutTlsIsRefusedAtOnce() throws Exception {
    try (ServerSocket plain = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      Thread answering = new Thread(() -> answerInTheClear(plain), "answering-in-the-clear");
      answering.setDaemon(true);
      answering.start();
      String at = "rocketmq://127.0.0.1:" + plain.getLocalPort();
      Map<String, String> tls = trusting(CERTIFICATES.trustStore());
      assertSays(refusal(at, BOSS + ":" + PASSWORD + "@", tls), "does not speak TLS", "ssl=false");
    }
  }

  private static void answerInTheClear(ServerSocket server) {
    try (Socket client = server.accept()) {
      client.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(UTF_8));
      client.getInputStream().readAllBytes();
    } catch (IOException _) {
      // It ends with the test.
    }
  }

  @Test
  @Order(1)
  void anyCertificateIsAcceptedOnlyIfAskedFor() {
    Map<String, String> any = Map.of("ssl", "true", "ssl.verify", "false");
    try (Transport transport = secured.open(BOSS + ":" + PASSWORD + "@", any)) {
      assertSays(transport.admin().versions().toString(), "RocketMQ V5");
    }
  }

  @Test
  @Order(1)
  void aSendWithoutPermissionIsRefused() throws Exception {
    String other = topic + ".other";
    try (Transport boss = secured.open()) {
      boss.admin().ensure(TopicSpec.of(topic));
      boss.admin().ensure(TopicSpec.of(other));
    }
    String user = "writer" + UUID.randomUUID().toString().substring(0, 8);
    allow(user, "Topic:" + RocketNames.toBrokerTopic(topic));
    String proxyOnly = server.address().substring(0, server.address().indexOf('?'));
    Map<String, String> tls = trusting(CERTIFICATES.trustStore());
    try (Transport writer = openAt(proxyOnly, user + ":" + PASSWORD + "@", tls)) {
      writer.send(message(topic, "allowed")).join();
      TransportException refused = failure(writer, other);
      assertEquals(Verdict.REFUSED, refused.verdict());
      assertSays(String.valueOf(refused.getMessage()), "permission", user);
    }
  }

  @Test
  @Order(1)
  void aForbiddenTopicKeepsNoOtherFromBeingWritten() throws Exception {
    String forbidden = topic + ".other";
    try (Transport boss = secured.open()) {
      boss.admin().ensure(TopicSpec.of(topic));
      boss.admin().ensure(TopicSpec.of(forbidden));
    }
    String user = "writer" + UUID.randomUUID().toString().substring(0, 8);
    allow(user, "Topic:" + RocketNames.toBrokerTopic(topic));
    try (Transport writer = openAtProxy(user)) {
      TransportException refused = failure(writer, forbidden);
      assertEquals(Verdict.REFUSED, refused.verdict());
      assertFalse(refused.isOfMessage());
      writer.send(message(topic, "allowed")).join();
    }
  }

  @Test
  @Order(1)
  void sendingRecoversWhenARefusedLoginIsCorrected() throws Exception {
    try (Transport boss = secured.open()) {
      boss.admin().ensure(TopicSpec.of(topic));
    }
    String user = "writer" + UUID.randomUUID().toString().substring(0, 8);
    allow(user, "Topic:" + RocketNames.toBrokerTopic(topic));
    DefaultMQAdminExt tools = bossTools();
    try (Transport used = openAtProxy(user);
        Transport unused = openAtProxy(user)) {
      used.send(message(topic, "before")).join();
      tools.updateUser(server.broker(), user, "another" + PASSWORD, "Normal", "enable");
      Patience.until("the login is refused", () -> !isConfirmed(used));
      for (Transport each : List.of(used, unused)) {
        TransportException refused = failure(each, topic);
        assertEquals(Verdict.REFUSED, refused.verdict());
        assertFalse(refused.isOfMessage());
      }
      tools.updateUser(server.broker(), user, PASSWORD, "Normal", "enable");
      Patience.until("both send again", () -> isConfirmed(used) && isConfirmed(unused));
    } finally {
      close(tools);
    }
  }

  @Test
  @Order(1)
  void aChangedPasswordIsTakenFromTheSupplier() throws Exception {
    String user = "rotating" + UUID.randomUUID().toString().substring(0, 8);
    allow(
        user,
        List.of("Create", "Get", "Update", "Pub", "Sub"),
        "Topic:" + RocketNames.toBrokerTopic(topic),
        "Group:g");
    grant(user, List.of("List"), ALL_GROUPS);
    AtomicReference<String> password = new AtomicReference<>(PASSWORD);
    TransportConfig config =
        Patience.config(server.address())
            .credentials(() -> Credentials.of(user, String.valueOf(password.get())));
    DefaultMQAdminExt tools = bossTools();
    try (Transport service = new RocketTransportProvider().open(config);
        Transport watcher = new RocketTransportProvider().open(config);
        Transport fixed = openAtProxy(user)) {
      service.admin().ensure(TopicSpec.of(topic).groups("g"));
      try (Subscription reader =
          service.subscribe(new SubscriptionSpec(topic, "g", 10), Reading.ANY_LANE)) {
        tools.updateUser(server.broker(), user, "another" + PASSWORD, "Normal", "enable");
        Patience.until("the old password is refused", () -> !isConfirmed(fixed));
        password.set("another" + PASSWORD);
        service.send(message(topic, "after")).join();
        assertTrue(watcher.admin().backlog(topic, "g").messages() > 0);
        Reading.receive(reader, got -> got.stream().map(Reading::text).anyMatch("after"::equals));
      }
    } finally {
      close(tools);
    }
  }

  private static Transport openAtProxy(String user) {
    String proxyOnly = server.address().substring(0, server.address().indexOf('?'));
    return openAt(
        proxyOnly, user + ":" + PASSWORD + "@", Map.of("ssl", "false", "namesrv", "none"));
  }

  private boolean isConfirmed(Transport by) {
    return by.send(message(topic, "text")).handle((_, failure) -> failure == null).join();
  }

  @Test
  @Order(1)
  void anAuditWithoutPermissionDoesNotPass() throws Exception {
    try (Transport boss = secured.open()) {
      boss.admin().ensure(TopicSpec.of(topic));
      assertEquals(Durability.LOCAL_SYNC, boss.admin().audit(topic).durability());
    }
    String user = "writer" + UUID.randomUUID().toString().substring(0, 8);
    allow(user, "Topic:" + RocketNames.toBrokerTopic(topic));
    Map<String, String> tls = trusting(CERTIFICATES.trustStore());
    try (Transport writer = openAt(server.address(), user + ":" + PASSWORD + "@", tls)) {
      TopicAudit audit = writer.admin().audit(topic);
      assertEquals(Durability.UNVERIFIED, audit.durability());
      assertEquals(audit.findings(), audit.findings(Status.UNVERIFIABLE));
      assertSays(audit.findings().getFirst().toString(), "refuses to report", "grant this user");
    }
  }

  private static TransportException failure(Transport transport, String topic) {
    CompletionException failed =
        assertThrows(
            CompletionException.class, () -> transport.send(message(topic, "text")).join());
    return assertInstanceOf(TransportException.class, failed.getCause());
  }

  @Test
  @Order(1)
  void theRightsToSendAndReceiveSufficeToSubscribeWithANameServer() throws Exception {
    try (Transport boss = secured.open()) {
      boss.admin().ensure(TopicSpec.of(topic).groups("g"));
    }
    String user = "service" + UUID.randomUUID().toString().substring(0, 8);
    allow(user, "Topic:" + RocketNames.toBrokerTopic(topic), "Group:g");
    Map<String, String> tls = trusting(CERTIFICATES.trustStore());
    try (Transport service = openAt(server.address(), user + ":" + PASSWORD + "@", tls)) {
      service.send(message(topic, "hello")).join();
      try (Subscription reader =
          service.subscribe(new SubscriptionSpec(topic, "g", 10), Reading.ANY_LANE)) {
        List<Delivery> got = Reading.receive(reader, some -> !some.isEmpty());
        assertEquals("hello", Reading.text(got.getFirst()));
      }
    }
  }

  @Test
  @Order(1)
  void ensureTheAuditAndTheBacklogNeedNoMoreThanTheManualSays() throws Exception {
    String onTopic = "Topic:" + RocketNames.toBrokerTopic(topic);
    ListAppender<ILoggingEvent> warnings = new ListAppender<>();
    Logger log = (Logger) LoggerFactory.getLogger(RocketAdmin.class);
    log.addAppender(warnings);
    warnings.start();
    List<String> making = List.of("Create", "Get", "Update", "Pub");
    try (Transport maker = openWith(making, onTopic, "Group:g")) {
      Provisioning made = maker.admin().ensure(TopicSpec.of(topic).lanes(3).groups("g"));
      assertTrue(made.isAsAsked(), made::toString);
    } finally {
      log.detachAppender(warnings);
    }
    assertEquals(List.of(), warnings.list);
    String auditing = "auditor" + UUID.randomUUID().toString().substring(0, 8);
    allow(auditing, List.of("Get"), onTopic, "Cluster:DefaultCluster");
    try (Transport auditor = openAs(auditing)) {
      assertEquals(Durability.LOCAL_SYNC, auditor.admin().audit(topic).durability());
    }
    try (Transport watcher = openWith(List.of("Get"), onTopic, "Group:g")) {
      assertEquals(0, watcher.admin().backlog(topic, "g").messages());
    }
    try (Transport sender = openWith(List.of("Pub"), onTopic);
        Transport searcher = openWith(List.of("Get", "Sub"), onTopic, "Group:g")) {
      sender.send(message(topic, "hello")).join();
      Patience.until("it is counted", () -> searcher.admin().backlog(topic, "g").messages() == 1);
      try (BacklogCursor cursor = searcher.admin().browse(topic, "g").orElseThrow()) {
        assertEquals("hello", Reading.text(cursor.next(Duration.ZERO).getFirst()));
      }
    }
    try (Transport lister = openWith(List.of("List"), "Topic:*")) {
      assertTrue(lister.admin().topics().contains(RocketNames.toBrokerTopic(topic)));
    }
  }

  /** As a user who may do this to these topics and groups, list all groups, and nothing else. */
  private static Transport openWith(List<String> actions, String... resources) throws Exception {
    String user = "user" + UUID.randomUUID().toString().substring(0, 8);
    allow(user, actions, resources);
    grant(user, List.of("List"), ALL_GROUPS);
    return openAs(user);
  }

  private static Transport openAs(String user) {
    return openAt(
        server.address(), user + ":" + PASSWORD + "@", trusting(CERTIFICATES.trustStore()));
  }

  /** Sending to these topics and receiving from them in these groups, and nothing else. */
  @Test
  @Order(1)
  void aForbiddenTopicChangesNoFindingAboutTheOthers() throws Exception {
    List<String> topics = List.of(topic + ".a", topic + ".forbidden", topic + ".b");
    try (Transport boss = secured.open()) {
      topics.forEach(one -> boss.admin().ensure(TopicSpec.of(one).groups("g")));
    }
    String user = "auditor" + UUID.randomUUID().toString().substring(0, 8);
    allow(
        user,
        List.of("All"),
        "Topic:" + RocketNames.toBrokerTopic(topics.getFirst()),
        "Topic:" + RocketNames.toBrokerTopic(topics.get(2)),
        "Cluster:*",
        ALL_GROUPS);
    try (Transport auditor =
        secured.open(user + ":" + PASSWORD + "@", trusting(CERTIFICATES.trustStore()))) {
      List<List<String>> together = new ArrayList<>();
      List<TopicTask> tasks = new ArrayList<>();
      for (String one : topics) {
        tasks.add(
            new TopicTask(
                Set.of(),
                (batch, inOrder) -> {
                  List<String> found = auditStatuses(batch, one);
                  inOrder.execute(() -> together.add(found));
                }));
      }
      BatchingAdmin.runTasksWith(auditor.admin(), List.of(), tasks);
      assertEquals(
          topics.stream().map(one -> auditStatuses(auditor.admin(), one)).toList(), together);
      assertEquals(together.get(0), together.get(2));
      assertTrue(together.get(0).contains("group PASS"), together::toString);
      assertFalse(together.get(1).contains("group PASS"), together::toString);
    }
  }

  private static List<String> auditStatuses(BrokerAdmin admin, String topic) {
    return TopicAuditor.auditDespiteFailures(admin, Audited.topic(topic).groups("g"))
        .findings()
        .stream()
        .map(finding -> finding.check().name() + " " + finding.status())
        .toList();
  }

  private static void allow(String user, String... resources) throws Exception {
    allow(user, List.of("Pub", "Sub"), resources);
  }

  private static void allow(String user, List<String> actions, String... resources)
      throws Exception {
    DefaultMQAdminExt tools = bossTools();
    tools.createUser(server.broker(), user, PASSWORD, "Normal");
    close(tools);
    grant(user, actions, resources);
  }

  private static void grant(String user, List<String> actions, String... resources)
      throws Exception {
    DefaultMQAdminExt tools = bossTools();
    tools.createAcl(
        server.broker(), "User:" + user, List.of(resources), actions, List.of(), "Allow");
    close(tools);
  }

  private static DefaultMQAdminExt bossTools() throws Exception {
    DefaultMQAdminExt tools =
        new DefaultMQAdminExt(new AclClientRPCHook(new SessionCredentials(BOSS, PASSWORD)));
    tools.setNamesrvAddr(nameServer());
    tools.setInstanceName("boss-" + UUID.randomUUID()); // or it shares what the last one closes
    tools.start();
    return tools;
  }

  private static void close(DefaultMQAdminExt tools) {
    Thread closing = new Thread(tools::shutdown, "closing-the-tools");
    closing.setDaemon(true);
    closing.start();
  }

  @Test
  @Order(1)
  void noErrorContainsASecret() {
    List<ILoggingEvent> reported = new ArrayList<>();
    ListAppender<ILoggingEvent> ear = new ListAppender<>();
    Logger root = (Logger) LoggerFactory.getLogger("io.bowline");
    root.setLevel(Level.TRACE);
    root.addAppender(ear);
    ear.start();
    Map<String, String> options = new HashMap<>(trusting(CERTIFICATES.trustStore()));
    options.put("token", "Token5ecretIndeed");
    StringBuilder all = new StringBuilder();
    try {
      for (String password : List.of(PASSWORD, PASSWORD + "x")) {
        try (Transport transport = secured.open(BOSS + ":" + password + "@", options)) {
          all.append(transport).append(failure(transport, "nowhere"));
        } catch (TransportException e) {
          all.append(Disclosure.of(e));
        }
      }
    } finally {
      root.detachAppender(ear);
      root.setLevel(null);
      reported.addAll(ear.list);
    }
    reported.forEach(each -> all.append(each.getFormattedMessage()).append('\n'));
    assertSays(all.toString(), "Connected to", "check signature failed");
    for (String secret : List.of(PASSWORD, "Token5ecret", CERTIFICATES.password())) {
      assertFalse(all.toString().contains(secret), () -> "a secret is in: " + all);
    }
  }

  /** At first the client knows only of a refused connection; it asks again within some seconds. */
  private void awaitDistrust(Transport transport) {
    Patience.until(
        "a send fails for lack of trust",
        () -> {
          TransportException failed = failure(transport, topic);
          assertEquals(Verdict.NOT_STORED, failed.verdict(), failed.getMessage());
          return RocketErrorClassifier.isCertificateRejected(failed);
        });
  }

  @Test
  @Order(2)
  void serversThatComeBackWithABadCertificateGetNothing() throws Exception {
    try (Transport transport = secured.open()) {
      transport.admin().ensure(TopicSpec.of(topic));
      transport.send(message(topic, "before")).join();
      for (TestCertificates.Identity bad :
          List.of(CERTIFICATES.expired(), CERTIFICATES.untrusted())) {
        server.kill();
        secured.show(bad);
        server.start();
        awaitDistrust(transport);
        assertSays(
            assertThrows(TransportException.class, transport.admin()::topics).toString(),
            nameServer(),
            "shows no certificate that is trusted");
        String said =
            secured.refusal(BOSS + ":" + PASSWORD + "@", trusting(CERTIFICATES.trustStore()));
        assertSays(said, bad.equals(CERTIFICATES.expired()) ? "expired" : "not trusted");
      }
    }
  }
}
