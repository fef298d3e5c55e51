// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.tenants;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.Servers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Two replicas with JPA and Kafka serve three tenants, whose databases are on two servers. */
@Tag("long")
final class TenantReplicasIT {
  private static final Duration OUTAGE = Duration.ofMinutes(1);

  @AutoClose private final BrokerServer steady = LocalPostgres.startNew();
  @AutoClose private final BrokerServer failing = LocalPostgres.startNew();
  private final String topic = "orders-" + UUID.randomUUID();
  private final List<Process> replicas = new ArrayList<>();
  private final Map<String, SingleConnectionDataSource> sessions = new HashMap<>();
  @TempDir private Path logs;
  @TempDir private Path tenants;

  @Test
  void eachOrderIsBilledOnceAndInOrderWhileAServerAndAReplicaFail() throws Exception {
    addTenant("north", steady);
    addTenant("south", failing);
    startReplica();
    startReplica();
    awaitMoreInvoices("north");
    awaitMoreInvoices("south");

    // The broker gets orders of south that cannot be billed before its server is back.
    jdbc("south").execute("begin; lock table invoice");
    long placed = countOrders("south");
    Patience.until("more orders wait", () -> countOrders("south") > placed + 50, this::logTails);
    awaitMoreInvoices("north");
    failing.kill();
    long endOfOutage = System.nanoTime() + OUTAGE.toNanos();

    addTenant("west", steady);
    awaitMoreInvoices("west");
    while (System.nanoTime() - endOfOutage < 0) {
      awaitMoreInvoices("north");
      awaitMoreInvoices("west");
    }
    replicas.getFirst().destroyForcibly().waitFor();
    startReplica();
    Patience.until(
        "it has started", () -> readLog(2).contains("Database north answers"), this::logTails);
    awaitMoreInvoices("north");
    awaitMoreInvoices("west");

    failing.start();
    sessions.values().forEach(SingleConnectionDataSource::resetConnection);
    awaitMoreInvoices("south");
    sessions.keySet().forEach(tenant -> jdbc(tenant).update("update customer set buying = false"));
    sessions.keySet().forEach(this::assertBilledOnceAndInOrder);
  }

  private void assertBilledOnceAndInOrder(String tenant) {
    Patience.until(
        "all is billed", () -> countInvoices(tenant) >= countOrders(tenant), this::logTails);
    assertEquals(
        jdbc(tenant)
            .queryForList(
                "select concat_ws(' ', ?, id, n) from customer, generate_series(1, orders) n order"
                    + " by id, n",
                String.class,
                tenant),
        jdbc(tenant)
            .queryForList(
                "select concat_ws(' ', tenant, customer, number) from invoice order by customer,"
                    + " id",
                String.class));
  }

  /** Waits until each customer has the invoice of an order that is yet to be placed. */
  private void awaitMoreInvoices(String tenant) {
    long goal = queryNumber(tenant, "select max(orders) + 1 from customer");
    Patience.until(
        "the orders of " + tenant + " are billed",
        () ->
            queryNumber(
                    tenant, "select count(distinct customer) from invoice where number >= " + goal)
                == TenantShopProcess.CUSTOMERS,
        this::logTails);
  }

  private long countOrders(String tenant) {
    return queryNumber(tenant, "select sum(orders) from customer");
  }

  private long countInvoices(String tenant) {
    return queryNumber(tenant, "select count(*) from invoice");
  }

  private long queryNumber(String tenant, String query) {
    return Objects.requireNonNull(jdbc(tenant).queryForObject(query, Long.class));
  }

  private JdbcTemplate jdbc(String tenant) {
    return new JdbcTemplate(Objects.requireNonNull(sessions.get(tenant)));
  }

  private void addTenant(String tenant, BrokerServer server) throws IOException {
    new JdbcTemplate(new DriverManagerDataSource(server.address()))
        .execute("create database " + tenant);
    String address = server.address().replaceFirst("(:\\d+/)\\w*", "$1" + tenant);
    sessions.put(tenant, new SingleConnectionDataSource(address, true));
    jdbc(tenant).execute("create table invoice (id serial, tenant text, customer int, number int)");
    jdbc(tenant)
        .execute(
            "create table customer as select n - 1 as id, 0 as orders, true as buying from generate_series(1, %d) n"
                .formatted(TenantShopProcess.CUSTOMERS));
    Files.move(Files.writeString(logs.resolve(tenant), address), tenants.resolve(tenant));
  }

  private void startReplica() throws IOException {
    JavaCommand java =
        JavaCommand.of(
                TenantShopProcess.class,
                "--spring.application.name=shop",
                "--spring.main.web-application-type=none",
                "--shop.default=" + steady.address(),
                "--shop.tenants=" + tenants,
                "--shop.topic=" + topic,
                "--bowline.address=" + Servers.kafka().address(),
                "--bowline.connect-timeout=" + Patience.connect().toSeconds() + "s",
                "--bowline.properties.session.timeout.ms=6000",
                "--bowline.topics[0].name=" + topic,
                "--bowline.outbox.name=shop",
                "--bowline.listener.retry-store.after=0s",
                "--bowline.create-tables=always")
            .options(List.of("-Dorg.springframework.boot.logging.LoggingSystem=none"));
    replicas.add(
        new ProcessBuilder(java.toList())
            .redirectErrorStream(true)
            .redirectOutput(logs.resolve(replicas.size() + ".log").toFile())
            .start());
  }

  private String readLog(int replica) {
    try {
      return Files.readString(logs.resolve(replica + ".log"));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private List<String> logTails() {
    return IntStream.range(0, replicas.size())
        .mapToObj(this::readLog)
        .map(log -> log.substring(Math.max(0, log.length() - 5_000)))
        .toList();
  }

  @AfterEach
  void killReplicas() {
    replicas.forEach(Process::destroyForcibly);
    sessions.values().forEach(SingleConnectionDataSource::close);
  }
}
