// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.quarkus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Handler;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JakartaTransactions;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.message.Received;
import io.bowline.testkit.ManagedTransactionsConformance;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import io.quarkus.test.common.http.TestHTTPResource;
import io.quarkus.test.junit.QuarkusTest;
import jakarta.enterprise.context.ApplicationScoped;
import jakarta.inject.Inject;
import jakarta.persistence.EntityManager;
import jakarta.transaction.TransactionManager;
import jakarta.transaction.Transactional;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The shop on Kafka and PostgreSQL, and the kit of transaction managers with its beans. */
@Tag("long")
@QuarkusTest
@QuarkusTestResource(QuarkusShopIT.KafkaAndPostgres.class)
final class QuarkusShopIT extends ManagedTransactionsConformance {
  @Inject DataSource database;
  @Inject TransactionManager manager;
  @Inject Billing billing;
  @Inject Beans beans;
  @TestHTTPResource URI shop;

  private final String item = UUID.randomUUID().toString();

  /** The servers end with the JVM. */
  public static final class KafkaAndPostgres implements QuarkusTestResourceLifecycleManager {
    @Override
    public Map<String, String> start() {
      return Map.of(
          "broker.address", Servers.kafka().address(),
          "quarkus.datasource.jdbc.url", Servers.postgres().address(),
          "quarkus.http.test-port", "0");
    }

    @Override
    public void stop() {}
  }

  @ApplicationScoped
  @Transactional
  static class Beans {
    @Inject EntityManager entities;
    @Inject DataSource database;

    void insert(String effect) {
      entities
          .createNativeQuery("insert into bowline_kit_effect values (?1)")
          .setParameter(1, effect)
          .executeUpdate();
    }

    void fail() {
      throw new IllegalStateException("planned");
    }

    long invoices(String item) {
      return entities
          .createQuery("select count(*) from Invoice where item = ?1", Long.class)
          .setParameter(1, item)
          .getSingleResult();
    }

    /** Commits after a checked exception, and does not report a rollback. */
    @Transactional(Transactional.TxType.REQUIRES_NEW)
    void runCarelessly(Duration silence, ManagedTransactions.Work work) throws Exception {
      try (Connection connection = database.getConnection()) {
        work.in(connection);
      }
    }
  }

  @Override
  protected DataSource database() {
    return database;
  }

  @Override
  protected void run(Work work) throws Exception {
    JakartaTransactions.of(manager, database).run(Duration.ofMinutes(1), work::in);
  }

  @Override
  protected void insert(String effect) {
    beans.insert(effect);
  }

  @Override
  protected void fail() {
    beans.fail();
  }

  @Test
  void anOrderIsBilledAndTheServiceIsAlive() throws Exception {
    HttpRequest.Builder order = HttpRequest.newBuilder(shop.resolve("/orders/" + item));
    assertEquals(204, send(order.POST(HttpRequest.BodyPublishers.noBody())).statusCode());

    Patience.until("the order is billed", () -> beans.invoices(item) == 1);
    HttpResponse<String> health = send(HttpRequest.newBuilder(shop.resolve("/q/health/live")));
    assertEquals(200, health.statusCode());
    assertTrue(health.body().contains("bowline"), health.body());
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  @ParameterizedTest(name = "careless manager: {0}, checked exception: {1}")
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void aHandlerThatFailsOnceTakesEffectOnce(boolean careless, boolean checked) throws Exception {
    AtomicInteger calls = new AtomicInteger();
    Handler handler =
        handler(
            careless,
            (message, connection) -> {
              billing.bill(item);
              if (calls.incrementAndGet() == 1) {
                throw checked ? new IOException("planned") : new IllegalStateException("planned");
              }
            });

    assertThrows(Exception.class, () -> handler.handle(message()));
    handler.handle(message());
    handler.handle(message());

    assertEquals(2, calls.get());
    assertEquals(1, beans.invoices(item));
  }

  @ParameterizedTest(name = "careless manager: {0}")
  @ValueSource(booleans = {false, true})
  void aHandlerThatCatchesTheExceptionOfABeanFails(boolean careless) {
    Handler handler =
        handler(
            careless,
            (message, connection) -> {
              billing.bill(item);
              assertThrows(IllegalStateException.class, beans::fail);
            });

    Exception failure = assertThrows(Exception.class, () -> handler.handle(message()));
    assertTrue(failure.toString().contains("for rollback"), failure::toString);
    assertEquals(0, beans.invoices(item));
  }

  private Handler handler(boolean careless, InboxHandler work) {
    ManagedTransactions transactions =
        careless ? beans::runCarelessly : JakartaTransactions.of(manager, database);
    return JdbcInbox.in(database, "test")
        .transactions(transactions)
        .purgeByHand()
        .open()
        .handler(work);
  }

  private Received message() {
    return Received.of(new Received.Origin("orders", 0, "0", item), null, Map.of(), new byte[0]);
  }
}
