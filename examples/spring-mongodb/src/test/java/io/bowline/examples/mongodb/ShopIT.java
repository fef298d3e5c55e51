// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.mongodb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.ServerAddress;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import io.bowline.examples.mongodb.Shop.Invoice;
import io.bowline.examples.mongodb.Shop.Order;
import io.bowline.examples.mongodb.Shop.OrderPlaced;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Message;
import io.bowline.mongodb.MongoOutbox;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.BowlineTester;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.Servers;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.data.annotation.Id;
import org.springframework.data.domain.AbstractAggregateRoot;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.data.mongodb.repository.config.EnableMongoRepositories;
import org.springframework.data.repository.CrudRepository;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.support.TransactionTemplate;

/** The starter on Spring Data MongoDB, without any class of Spring's JDBC. */
final class ShopIT {
  private final String address = Servers.mongoDb().address();
  private final String name = "shop-" + UUID.randomUUID();
  private final InMemoryBroker broker = InMemoryBroker.named(name);

  private ConfigurableApplicationContext start(
      ApplicationContextInitializer<GenericApplicationContext> beans, String... properties) {
    Stream<String> own =
        Stream.of(
            "spring.mongodb.uri=" + address,
            "spring.mongodb.database=" + name,
            "bowline.address=" + broker.address(),
            "spring.main.banner-mode=off",
            "logging.level.root=error");
    return new SpringApplicationBuilder(ShopApplication.class)
        .initializers(beans)
        .run(
            Stream.concat(own, Stream.of(properties))
                .map(property -> "--" + property)
                .toArray(String[]::new));
  }

  private static List<String> invoices(ConfigurableApplicationContext context) {
    return context.getBean(MongoTemplate.class).findAll(Invoice.class).stream()
        .map(Invoice::order)
        .toList();
  }

  @Test
  void onlyCommittedOrdersAreBilledAndEachOnce() {
    try (var context = start(_ -> {}, "bowline.listener.gap-store=true")) {
      Shop shop = context.getBean(Shop.class);
      TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
      TransactionTemplate transaction =
          new TransactionTemplate(context.getBean(MongoTransactionManager.class));
      transaction.executeWithoutResult(status -> {
        shop.place(new Order("rolled back", "alice"));
        status.setRollbackOnly();
      });
      assertThrows(
          TransactionException.class,
          () ->
              transaction.executeWithoutResult(_ -> {
                shop.place(new Order("half", "alice"));
                Message large = Message.to("orders").body(new byte[16 << 20]);
                assertThrows(IllegalArgumentException.class, () -> outbox.append(large));
              }));
      assertThrows(IllegalStateException.class, () -> outbox.append("orders", "alice", "outside"));
      Message twice = Message.to("orders").key("alice").id("same");
      for (int i = 0; i < 2; i++) {
        transaction.executeWithoutResult(
            _ -> outbox.append(twice, new OrderPlaced("copied", "alice")));
      }
      shop.place(new Order("last", "alice"));

      Patience.until("it is billed", () -> invoices(context).contains("last"));
      assertEquals(List.of("copied", "last"), invoices(context));
      assertEquals(3, broker.stored("orders").size());
      assertEquals(
          List.of(new Order("last", "alice")),
          context.getBean(MongoTemplate.class).findAll(Order.class));
    }
  }

  @BowlineEvent(topic = "carts", key = "cart", type = "cart.filled")
  record CartFilled(String cart) {}

  static class Cart extends AbstractAggregateRoot<Cart> {
    @Id String id = "";

    static Cart filled(String id) {
      Cart cart = new Cart();
      cart.id = id;
      return cart.andEvent(new CartFilled(id));
    }
  }

  public interface Carts extends CrudRepository<Cart, String> {}

  @EnableMongoRepositories(considerNestedRepositories = true)
  static class WithCarts {}

  @Test
  void theEventsOfAnAggregateAreSentOnceIfItsTransactionCommits() {
    try (var context =
        start(
            beans -> {
              beans.registerBean(WithCarts.class);
              beans.registerBean(BowlineTester.class);
            },
            "bowline.topics[0].name=orders",
            "bowline.topics[0].groups=billing",
            "bowline.topics[0].dead-letters=orders.dead",
            "bowline.topics[1].name=carts")) {
      Carts carts = context.getBean(Carts.class);
      TransactionTemplate transaction =
          new TransactionTemplate(context.getBean(MongoTransactionManager.class));
      transaction.executeWithoutResult(status -> {
        carts.save(Cart.filled("rolled back"));
        status.setRollbackOnly();
      });
      transaction.executeWithoutResult(_ -> carts.save(carts.save(Cart.filled("twice"))));

      assertEquals(
          List.of(new CartFilled("twice")),
          context.getBean(BowlineTester.class).sent("carts", CartFilled.class));
    }
  }

  /** Fails once after its write, with a checked exception. */
  static class Flaky {
    private final MongoTemplate mongo;
    private final AtomicInteger calls = new AtomicInteger();

    Flaky(MongoTemplate mongo) {
      this.mongo = mongo;
    }

    @BowlineListener(group = "flaky", inbox = true)
    public void bill(OrderPlaced order) throws IOException {
      mongo.insert(new Invoice("call " + calls.incrementAndGet()));
      if (calls.get() == 1) {
        throw new IOException("planned");
      }
    }
  }

  @Test
  void theWritesOfAFailedListenerAreRolledBack() {
    try (var context =
        start(
            beans -> beans.registerBean(Flaky.class),
            "bowline.topics[0].name=orders",
            "bowline.topics[0].groups=billing,flaky",
            "bowline.topics[0].dead-letters=orders.dead")) {
      context.getBean(Shop.class).place(new Order("1", "alice"));
      Patience.until("it is repeated", () -> invoices(context).contains("call 2"));
      assertFalse(invoices(context).contains("call 1"));
    }
  }

  /** Reads before it writes. */
  static class Counting {
    private final MongoTemplate mongo;

    Counting(MongoTemplate mongo) {
      this.mongo = mongo;
    }

    @BowlineListener(group = "counting", inbox = true)
    public void bill(OrderPlaced order) {
      mongo.insert(new Invoice("after " + mongo.findAll(Order.class).size()));
    }
  }

  @Test
  void theInboxUsesThePrimaryAndMajorityWhateverTheClientPrefers() {
    String weak = address + "&w=1&readPreference=secondaryPreferred";
    try (var context =
        start(
            beans -> {
              beans.registerBean(Counting.class);
              beans.registerBean(MongoClient.class, () -> MongoClients.create(weak));
            },
            "bowline.topics[0].name=orders",
            "bowline.topics[0].groups=billing,counting",
            "bowline.topics[0].dead-letters=orders.dead")) {
      context.getBean(BowlineSender.class).send(new OrderPlaced("1", "alice")).join();
      Patience.until("it is billed", () -> invoices(context).contains("after 0"));
    }
  }

  @Test
  void ofTwoClientsThatOfTheTransactionManagerIsUsed() {
    try (var context =
        start(beans -> {
          beans.registerBean(
              "reports",
              MongoClient.class,
              () -> MongoClients.create(address),
              bean -> bean.setPrimary(true));
          beans.registerBean("orders", MongoClient.class, () -> MongoClients.create(address));
          beans.registerBean(
              MongoDatabaseFactory.class,
              () ->
                  new SimpleMongoClientDatabaseFactory(
                      beans.getBean("orders", MongoClient.class), name));
        })) {
      context.getBean(Shop.class).place(new Order("1", "alice"));
      Patience.until("it is billed", () -> invoices(context).contains("1"));
    }
  }

  @Test
  @Tag("long")
  void theTesterKeepsWaitingWhileMongoDbIsDown() {
    ServerAddress server = new ServerAddress(new ConnectionString(address).getHosts().getFirst());
    try (FaultProxy proxy = FaultProxy.to(server.getHost(), server.getPort())) {
      String address = "mongodb://127.0.0.1:" + proxy.port() + "/?directConnection=true";
      try (var context =
          start(beans -> {
            beans.registerBean(BowlineTester.class);
            beans.registerBean(MongoClient.class, () -> MongoClients.create(address));
          })) {
        BowlineTester tester = context.getBean(BowlineTester.class);
        proxy.refuseConnections();
        proxy.cutAll();

        Error failure = assertThrows(AssertionError.class, () -> tester.awaitIdle(Duration.ZERO));
        assertTrue(failure.toString().contains("cannot be counted"), failure::toString);

        proxy.acceptConnections();
        tester.awaitIdle(Patience.limit());
      }
    }
  }

  /** Loses the connection of its first transaction, as if that server hung. */
  static class Hanging {
    private final MongoTemplate mongo;
    private final FaultProxy proxy;
    private final AtomicBoolean frozen = new AtomicBoolean();
    private volatile boolean gaveUp;

    Hanging(MongoTemplate mongo, FaultProxy proxy) {
      this.mongo = mongo;
      this.proxy = proxy;
    }

    @BowlineListener(topic = "hanging", group = "hanging", inbox = true)
    public void bill(Order order) {
      if (!frozen.getAndSet(true)) {
        proxy.freezePresent();
        try {
          mongo.insert(new Invoice("never"));
        } catch (RuntimeException failure) {
          gaveUp = true;
          throw failure;
        }
      }
    }
  }

  @Test
  void aListenerGivesUpAServerThatHangsAfterTheTimeoutOfTheInbox() {
    ServerAddress server = new ServerAddress(new ConnectionString(address).getHosts().getFirst());
    try (FaultProxy proxy = FaultProxy.to(server.getHost(), server.getPort())) {
      String proxied = "mongodb://127.0.0.1:" + proxy.port() + "/?directConnection=true";
      try (var context =
          start(
              beans -> {
                beans.registerBean(
                    Hanging.class, () -> new Hanging(beans.getBean(MongoTemplate.class), proxy));
                beans.registerBean(MongoClient.class, () -> MongoClients.create(proxied));
              },
              "bowline.inbox.timeout=2s",
              "bowline.topics[0].name=orders",
              "bowline.topics[0].groups=billing",
              "bowline.topics[0].dead-letters=orders.dead",
              "bowline.topics[1].name=hanging",
              "bowline.topics[1].groups=hanging")) {
        context.getBean(BowlineSender.class).send("hanging", "a", new Order("1", "a")).join();
        Hanging listener = context.getBean(Hanging.class);
        try {
          Patience.until("its write has failed", () -> listener.gaveUp);
        } finally {
          proxy.cutFrozen();
          proxy.thaw();
        }
      }
    }
  }

  @Test
  void byDefaultAListenerHasAsLongAsTheServerAllowsATransaction() {
    AtomicLong allowedMillis = new AtomicLong();
    CommandListener limits =
        new CommandListener() {
          @Override
          public void commandStarted(CommandStartedEvent event) {
            BsonDocument command = event.getCommand();
            if (command.containsValue(new BsonString("bowline_inbox"))
                && command.containsKey("startTransaction")) {
              allowedMillis.set(command.getNumber("maxTimeMS").longValue());
            }
          }
        };
    MongoClientSettings client =
        MongoClientSettings.builder()
            .applyConnectionString(new ConnectionString(address))
            .addCommandListener(limits)
            .build();
    try (var context =
        start(beans -> beans.registerBean(MongoClient.class, () -> MongoClients.create(client)))) {
      context.getBean(Shop.class).place(new Order("1", "alice"));
      Patience.until("it is billed", () -> invoices(context).contains("1"));
      long allowed = allowedMillis.get();
      assertTrue(allowed > 30_000 && allowed <= 60_000, allowed + " ms");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "bowline.outbox.keep-sent=7d, keeps no sent messages",
    "bowline.outbox.scheduling=true, has no scheduled sends",
    "bowline.outbox.key-sequences.forget-after.orders=1d, keeps the counters",
    "bowline.listener.retry-store.after=1s, has no retry store",
    "bowline.listener.attempt-store=true, has no attempt store",
    "bowline.create-tables=never, MongoSchema.create"
  })
  void aFeatureThatNeedsSqlFailsTheStart(String property, String missing) {
    assertStartFails(missing, _ -> {}, property);
  }

  @Test
  void besideADataSourceTheKindMustBeChosen() {
    DataSource unused =
        (DataSource)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DataSource.class},
                (_, method, arguments) -> method.invoke(name, arguments));
    ApplicationContextInitializer<GenericApplicationContext> both =
        beans -> beans.registerBean(DataSource.class, () -> unused);
    assertStartFails("Set bowline.database.kind", both);
    try (var context = start(both, "bowline.database.kind=mongodb")) {
      assertEquals("shop", context.getBean(MongoOutbox.class).name());
    }
  }

  private void assertStartFails(
      String part,
      ApplicationContextInitializer<GenericApplicationContext> beans,
      String... properties) {
    Exception failure =
        assertThrows(RuntimeException.class, () -> start(beans, properties).close());
    String message =
        String.valueOf(NestedExceptionUtils.getMostSpecificCause(failure).getMessage());
    assertTrue(message.contains(part), message);
  }
}
