// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import apache.rocketmq.v2.Code;
import io.bowline.rocketmq.FakeProxy;
import io.bowline.rocketmq.Reading;
import io.bowline.rocketmq.RocketTransportProvider;
import io.bowline.rocketmq.SecuredRocket;
import io.bowline.rocketmq.engine.group.BrokerCheckScheduler;
import io.bowline.testkit.Patience;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.testkit.tls.TestCertificates;
import io.bowline.transport.Credentials;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.rocketmq.client.java.rpc.Signature;
import org.apache.rocketmq.shaded.io.grpc.Status;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Connections are shared, and replaced with the present certificates and credentials. */
final class RocketConnectionsTest {
  private static final SubscriptionSpec SPEC = new SubscriptionSpec("topic", "group", 10);

  private final FakeProxy fake = new FakeProxy();
  private final FaultProxy way = FaultProxy.to("127.0.0.1", fake.port());
  private final TransportConfig config = Patience.config("rocketmq://127.0.0.1:" + way.port());

  RocketConnectionsTest() throws IOException {}

  @AfterEach
  void close() {
    way.close();
    fake.close();
  }

  private static Transport open(TransportConfig config) {
    return new RocketTransportProvider().open(config.properties(Map.of("namesrv", "none")));
  }

  private static boolean isConfirmed(Transport by) {
    return by.send(new Outgoing("id", "topic", 0, "k", Map.of(), new byte[1]))
        .handle((_, failure) -> failure == null)
        .join();
  }

  @Test
  void aMemberReplacesASilentlyDroppedConnection() throws IOException {
    try (FakeProxy next = new FakeProxy();
        Transport transport = open(config.properties(Map.of("await", "1ms")));
        Subscription member = transport.subscribe(SPEC, Reading.ANY_LANE)) {
      fake.deliversTo(member, 0);
      way.freezePresent();
      way.leadTo("127.0.0.1", next.port());
      next.deliversTo(member, 1);
    }
  }

  @Test
  void aMemberRegistersAgainAtAProxyThatForgotIt() {
    try (Transport transport = open(config);
        Subscription member = transport.subscribe(SPEC, Reading.ANY_LANE)) {
      fake.holdsReceivesOf("broker-a");
      Patience.until("its receive waits", () -> fake.heldReceives() > 0);
      fake.forgetsClients();
      fake.holdsReceivesOf("");
      fake.deliversTo(member, 0);
    }
  }

  @Test
  void aSilentProxyIsLeftForTheNextAddress() {
    String both = "rocketmq://127.0.0.1:%d,127.0.0.1:%d".formatted(way.port(), fake.port());
    try (Transport transport = open(Patience.config(both).confirmTimeout(Duration.ofSeconds(2)))) {
      Patience.until("a send is confirmed", () -> isConfirmed(transport));
      way.freeze();
      Patience.until("the other proxy confirms", () -> isConfirmed(transport));
    }
  }

  @Test
  void anUnavailableProxyIsLeftForTheNextAddress() throws IOException {
    try (FakeProxy next = new FakeProxy();
        Transport transport = open(both(fake, next));
        Subscription member = transport.subscribe(SPEC, Reading.ANY_LANE)) {
      assertTrue(isConfirmed(transport));
      fake.fails(Status.UNAVAILABLE.asRuntimeException(), "SendMessage", "ReceiveMessage");
      Patience.until("the other proxy confirms", () -> isConfirmed(transport));
      next.deliversTo(member, 0);
    }
  }

  @Test
  void theCommandToReconnectMovesClientsAndFailsNoSend() throws IOException {
    try (FakeProxy next = new FakeProxy();
        Transport transport = open(config);
        Subscription member = transport.subscribe(SPEC, Reading.ANY_LANE)) {
      assertTrue(isConfirmed(transport));
      Patience.until("the sender and the member are registered", () -> fake.sessions() == 2);
      way.leadTo("127.0.0.1", next.port());
      fake.commandsReconnect();
      Patience.until(
          "sends reach the other proxy",
          () -> {
            assertTrue(isConfirmed(transport));
            return !next.sends().isEmpty();
          });
      next.deliversTo(member, 0);
    }
  }

  private static TransportConfig both(FakeProxy first, FakeProxy second) {
    return Patience.config(
        "rocketmq://127.0.0.1:%d,127.0.0.1:%d".formatted(first.port(), second.port()));
  }

  @Test
  void aUserWithFewRightsConnectsAndAForbiddenSendIsRefused() {
    fake.fails(Status.PERMISSION_DENIED.asRuntimeException(), "QueryRoute");
    try (Transport transport = open(config)) {
      TransportException refused = failureOfASend(transport);
      assertEquals(Verdict.REFUSED, refused.verdict());
      SecuredRocket.assertSays(refused.toString(), "PERMISSION_DENIED", "lacks a right");
    }
  }

  @Test
  void aUserWhoIsDeniedEverythingIsToldOfTheCredentials() {
    fake.fails(Status.PERMISSION_DENIED.asRuntimeException(), "QueryRoute", "Heartbeat");
    TransportException refused = assertThrows(TransportException.class, () -> open(config));
    assertEquals(Verdict.REFUSED, refused.verdict());
    SecuredRocket.assertSays(refused.toString(), "does not accept these credentials");
  }

  @Test
  void aDeniedSendIsRepeatedWithNewKeys() {
    AtomicReference<Credentials> keys = new AtomicReference<>(Credentials.of("old", "secret"));
    Supplier<Credentials> supplier =
        () -> {
          fake.fails(Status.PERMISSION_DENIED.asRuntimeException());
          return keys.get();
        };
    try (Transport transport = open(config.credentials(supplier))) {
      assertTrue(isConfirmed(transport));
      keys.set(Credentials.of("new", "secret"));
      fake.fails(Status.PERMISSION_DENIED.asRuntimeException(), "SendMessage");
      assertTrue(isConfirmed(transport));
    }
  }

  @Test
  @DisabledOnOs(value = OS.MAC, disabledReason = "its only loopback address is 127.0.0.1")
  void theProxyOfAMasterMayHaveTheCertificateOfTheConfiguredName() throws IOException {
    TestCertificates certificates = TestCertificates.get();
    Map<String, String> tls = SecuredRocket.trusting(certificates.trustStore());
    try (FakeProxy entrance = new FakeProxy("127.0.0.1", certificates.server());
        FakeProxy master = new FakeProxy("127.0.0.2", certificates.server());
        Transport named =
            open(Patience.config("rocketmq://localhost:" + entrance.port()).properties(tls));
        Transport numeric =
            open(Patience.config("rocketmq://127.0.0.1:" + entrance.port()).properties(tls))) {
      entrance.routesTo("127.0.0.2", master.port());
      assertTrue(isConfirmed(named));
      TransportException failure = failureOfASend(numeric);
      assertEquals(Verdict.NOT_STORED, failure.verdict());
      SecuredRocket.assertSays(
          failure.toString(),
          "127.0.0.2:" + master.port(),
          "certificate that is not for this host");
      assertEquals(1, master.sends().size());
    }
  }

  @Test
  @DisabledOnOs(value = OS.MAC, disabledReason = "its only loopback address is 127.0.0.1")
  void theProxyOfAMasterMustHaveATrustedCertificate() throws IOException {
    TestCertificates certificates = TestCertificates.get();
    Map<String, String> tls = SecuredRocket.trusting(certificates.trustStore());
    try (FakeProxy entrance = new FakeProxy("127.0.0.1", certificates.server());
        FakeProxy master = new FakeProxy("127.0.0.2", certificates.untrusted());
        Transport transport =
            open(Patience.config("rocketmq://localhost:" + entrance.port()).properties(tls))) {
      entrance.routesTo("127.0.0.2", master.port());
      SecuredRocket.assertSays(
          failureOfASend(transport).toString(), "127.0.0.2:" + master.port(), "not trusted here");
      assertEquals(List.of(), master.sends());
    }
  }

  private static TransportException failureOfASend(Transport by) {
    var send = by.send(new Outgoing("id", "topic", 0, "k", Map.of(), new byte[1]));
    return assertInstanceOf(
        TransportException.class, assertThrows(CompletionException.class, send::join).getCause());
  }

  @Test
  void idleMembersShareAConnectionAndOpenOneReceiveEach() {
    fake.holdsReceivesOf("broker-a");
    int count = ProxyConnectionPool.MAX_MEMBERS_PER_CONNECTION;
    try (Transport transport = open(config.properties(Map.of("await", "20s")))) {
      List<Subscription> members =
          Stream.generate(() -> transport.subscribe(SPEC, Reading.ANY_LANE)).limit(count).toList();
      Patience.until("all members receive", () -> fake.heldReceives() >= count);
      assertEquals(count, fake.heldReceives());
      way.awaitOpenAtMost(2, Patience.limit());
      fake.holdsReceivesOf("");
      members.forEach(Subscription::close);
    }
    way.awaitOpenAtMost(0, Patience.limit());
  }

  @Test
  void rotatedKeysFailNoSendAndEndNoMember() {
    AtomicReference<Credentials> keys = new AtomicReference<>(Credentials.of("old", "secret"));
    fake.acceptsOnly("old");
    try (Transport transport = open(config.credentials(keys::get))) {
      assertTrue(isConfirmed(transport));
      keys.set(Credentials.of("new", "secret").token("temporary"));
      fake.acceptsOnly("new");
      fake.answers(_ ->
          Optional.of(
              FakeProxy.header(Signature.SESSION_TOKEN_KEY).equals("temporary")
                  ? Code.OK
                  : Code.FORBIDDEN));
      assertTrue(isConfirmed(transport));
      assertEquals(2, fake.sends().size());
      try (Subscription member = transport.subscribe(SPEC, Reading.ANY_LANE)) {
        fake.acceptsOnly("late");
        Patience.until("the refusal is reported", () -> member.readFailure().isPresent());
        keys.set(Credentials.of("late", "secret"));
        fake.deliversTo(member, 0);
      }
    }
  }

  @Test
  void expiringKeysAreRenewedWithoutARefusal() {
    AtomicReference<Credentials> keys =
        new AtomicReference<>(Credentials.of("old", "secret").expiry(Instant.now().plusSeconds(2)));
    RocketCredentialsCache login =
        new RocketCredentialsCache(
            RocketSettings.of(config.credentials(keys::get)), new RocketExecutors());
    keys.set(Credentials.of("new", "secret"));
    Patience.until(
        "the new keys are used",
        () -> Credentials.of("new", "secret").equals(login.currentCredentials()));
  }

  @Test
  void aTokenInTheAddressIsRefusedBesideASupplier() {
    TransportConfig both =
        config.properties(Map.of("token", "t")).credentials(() -> Credentials.of("key", "secret"));
    SecuredRocket.assertSays(
        assertThrows(TransportException.class, () -> open(both)).toString(), "Credentials.token");
  }

  @Test
  void aNewConnectionReadsTheTrustStoreAgain(@TempDir Path folder) throws IOException {
    TestCertificates certificates = TestCertificates.get();
    Path store = Files.copy(certificates.trustStore(), folder.resolve("trusted"));
    try (FakeProxy before = new FakeProxy("127.0.0.1", certificates.server());
        FakeProxy renewed = new FakeProxy("127.0.0.1", certificates.untrusted())) {
      way.leadTo("127.0.0.1", before.port());
      try (Transport transport = open(config.properties(SecuredRocket.trusting(store)));
          Subscription member = transport.subscribe(SPEC, Reading.ANY_LANE)) {
        way.leadTo("127.0.0.1", renewed.port());
        way.cutAll();
        assertFalse(isConfirmed(transport));
        assertFalse(isConfirmed(transport));
        Files.copy(certificates.otherTrustStore(), store, StandardCopyOption.REPLACE_EXISTING);
        Patience.until("a send is confirmed", () -> isConfirmed(transport));
        renewed.deliversTo(member, 0);
      }
    }
  }

  @Test
  void theRoutineChecksOfManyMembersTakeTurns() {
    BrokerCheckScheduler schedule = new BrokerCheckScheduler(new RocketExecutors());
    long now = System.nanoTime();
    List<Long> millis =
        Stream.generate(() -> schedule.reserveSlotDelayNanos(now) / 1_000_000).limit(3).toList();
    assertEquals(List.of(5_000L, 5_500L, 6_000L), millis);
  }

  @Test
  void anAnnouncedAddressThatIsClosedIsNamedWithItsSettings() {
    int closed = FreePorts.take(1).getFirst();
    fake.routesTo("127.0.0.1", closed);
    try (Transport transport = open(config)) {
      Outgoing message = new Outgoing("id", "topic", 0, "k", Map.of(), new byte[1]);
      for (Executable use :
          List.<Executable>of(
              () -> transport.send(message).join(),
              () -> transport.subscribe(SPEC, Reading.ANY_LANE))) {
        SecuredRocket.assertSays(
            String.valueOf(assertThrows(RuntimeException.class, use).getMessage()),
            "127.0.0.1:" + closed + ", the address that the proxy announces",
            "useEndpointPortFromRequest",
            "brokerIP1");
      }
    }
  }

  @Test
  void anOutageOfTheConfiguredProxyBlamesNoAnnouncedAddress() {
    try (Transport transport = open(config)) {
      assertTrue(isConfirmed(transport));
      fake.fails(Status.UNAVAILABLE.asRuntimeException(), "SendMessage");
      Outgoing message = new Outgoing("id", "topic", 0, "k", Map.of(), new byte[1]);
      String said =
          assertThrows(CompletionException.class, transport.send(message)::join).toString();
      assertTrue(said.contains("UNAVAILABLE") && !said.contains("announces"), said);
    }
  }
}
