// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import static io.bowline.conventions.guides.SampleDatabase.recordEffect;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.codec.jackson.JacksonCodec;
import io.bowline.conventions.guides.BillingListener.OrderPlaced;
import io.bowline.id.BlockIds;
import io.bowline.id.MessageIds;
import io.bowline.id.SnowflakeIds;
import io.bowline.id.WorkerLeases;
import io.bowline.jdbc.JdbcIdBlocks;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcKeySequences;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.JdbcWorkerLeases;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.ReliableProducer;
import io.bowline.sequence.KeySequences;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** One instance of a service that runs the samples of the guides, with pools of its own. */
final class SampleService implements AutoCloseable {
  static final TopicSpec SALES = TopicSpec.of("sales").lanes(2).groups("billing");
  static final TopicSpec ADDITIONS = TopicSpec.of("additions").lanes(2).groups("adding");
  static final TopicSpec NUMBERED = TopicSpec.of("numbered").lanes(2).groups("counting");
  static final List<TopicSpec> TOPICS =
      List.of(
          SALES,
          ADDITIONS,
          NUMBERED,
          TopicSpec.of("accounts").lanes(2).groups("ledger").deadLetters("accounts.dead"),
          TopicSpec.of("orders").lanes(2).groups("billing").deadLetters("orders.dead"));

  private final HikariDataSource dataSource;
  private final HikariDataSource sidePool;
  private final ConfigurableApplicationContext spring;
  private final Bowline bowline;
  private final LockSamples locks;
  private final List<Runnable> closeAfterBowline = new ArrayList<>();
  private final ReliableProducer producer;
  private final ReliableProducer snowflakeProducer;
  private final ReliableProducer blockProducer;
  private final ReliableProducer numberingProducer;
  private final JdbcOutbox outbox;

  SampleService(String broker, SampleDatabase database) {
    dataSource = database.openPool(14);
    sidePool = database.openPool(4);
    spring = BillingListener.start(broker, database);
    bowline = Patience.connect(broker);
    locks = new LockSamples(dataSource, sidePool, () -> {});
    producer = bowline.producer("till").open();
    snowflakeProducer = openWithSnowflakeIds();
    blockProducer = openWithBlockIds(sidePool);
    numberingProducer = openWithKeySequences(sidePool);
    outbox = startOutbox();
    startInbox(SALES);
    startGuard();
    startOtherConsumers();
  }

  private ReliableProducer openWithSnowflakeIds() {
    WorkerLeases leases = JdbcWorkerLeases.in(dataSource, "shop");
    SnowflakeIds ids = SnowflakeIds.leased(leases).prefix("").workers(0, 255).open();
    ReliableProducer producer = bowline.producer("shop").ids(ids).open();
    closeAfterBowline.add(ids::close);
    return producer;
  }

  private ReliableProducer openWithBlockIds(DataSource idPool) {
    MessageIds ids = BlockIds.of(JdbcIdBlocks.counter(idPool, "orders")).prefix("shop-").open();
    return bowline.producer("shop").ids(ids).open();
  }

  private ReliableProducer openWithKeySequences(DataSource sequencePool) {
    KeySequences sequences = JdbcKeySequences.in(sequencePool);
    ReliableProducer producer = bowline.producer("shop").keySequences(sequences).open();
    return producer;
  }

  private JdbcOutbox startOutbox() {
    JdbcOutbox outbox = JdbcOutbox.in(dataSource, "shop").keySequences("shop");
    OutboxRelay.of(outbox, bowline.producer("shop")).start();
    return outbox;
  }

  private void startInbox(TopicSpec topic) {
    Invoices invoices = (connection, order) -> recordEffect(connection, "inbox", order);
    JdbcInbox inbox = JdbcInbox.in(dataSource, "billing").open();
    bowline
        .consumer(topic, "billing")
        .concurrency(8) // each handler holds one of the pool's connections
        .start(inbox.handler((message, connection) -> invoices.create(connection, message.text())));
    closeAfterBowline.add(inbox::close);
  }

  private void startGuard() {
    Accounts accounts = (connection, change) -> recordEffect(connection, "guard", change);
    JdbcVersionGuard guard = JdbcVersionGuard.in(dataSource, "ledger").throughOutbox().open();
    bowline
        .consumer("accounts", "ledger")
        .deadLetters("accounts.dead")
        .start(guard.handler((message, connection) -> accounts.apply(connection, message.text())));
  }

  private void startOtherConsumers() {
    JdbcInbox inbox = JdbcInbox.in(dataSource, "adding").open();
    closeAfterBowline.add(inbox::close);
    bowline
        .consumer(ADDITIONS, "adding")
        .concurrency(2)
        .start(inbox.handler((_, connection) -> locks.addInTransaction(connection)));

    JdbcVersionGuard guard = JdbcVersionGuard.in(dataSource, "counting").throughEpochs().open();
    bowline
        .consumer(NUMBERED, "counting")
        .start(
            guard.handler(
                (message, connection) -> recordEffect(connection, "sequences", message.text())));
  }

  /** Uses each sample once. */
  void placeOrder(String order) throws Exception {
    sendWithOwnId(order);
    snowflakeProducer.send(Message.to("sales").key(order).text("snowflake " + order)).join();
    blockProducer.send(Message.to("sales").key(order).text("block " + order)).join();
    numberingProducer.send(Message.to("numbered").key("anna").text(order)).join();
    producer
        .send(Message.of(new OrderPlaced(order, order, 1), JacksonCodec.of(OrderPlaced.class)))
        .join();
    producer.send(Message.to("additions").key(order).text(order)).join();
    locks.addOutsideTransaction();
    outbox.inTransaction(connection -> {
      JdbcTemplate sql = SampleDatabase.sqlOn(connection);
      sql.update("update balances set cents = cents + 1 where name = 'ben'");
      long cents = SampleDatabase.readBalance(sql, "ben");
      return outbox.append(
          connection, Message.to("accounts").key("ben").text(Long.toString(cents)));
    });
  }

  void sendWithOwnId(String order) {
    String id = "shop/" + order + "-placed";
    producer.send(Message.to("sales").key("anna").id(id).text(order)).join();
  }

  boolean isOutboxEmpty() {
    return outbox.pending().rows() == 0;
  }

  @Override
  public void close() {
    spring.close();
    bowline.close();
    closeAfterBowline.forEach(Runnable::run);
    locks.close();
    sidePool.close();
    dataSource.close();
  }

  private interface Invoices {
    void create(Connection connection, String order);
  }

  private interface Accounts {
    void apply(Connection connection, String change);
  }
}
