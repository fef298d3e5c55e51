// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import static com.mongodb.client.model.Filters.eq;

import com.mongodb.ConnectionString;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Updates;
import io.bowline.Bowline;
import io.bowline.examples.beans.BeanService;
import io.bowline.examples.beans.DeductBeans;
import io.bowline.examples.beans.TradeService;
import io.bowline.examples.support.Order;
import io.bowline.message.Received;
import io.bowline.mongodb.MongoInbox;
import io.bowline.mongodb.MongoInbox.MessageWork;
import io.bowline.mongodb.MongoOutbox;
import io.bowline.mongodb.MongoSchema;
import io.bowline.outbox.OutboxRelay;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.bson.Document;

/** Both services on MongoDB: in the database that the address names, or in {@code beans}. */
final class MongoShop implements Shop {
  private final MongoClient client;
  private final String database;
  private final DemoRun run;
  private final MongoOutbox outbox;

  MongoShop(String address, DemoRun run) {
    ConnectionString parsed = new ConnectionString(address);
    this.client = MongoClients.create(parsed);
    this.database = Objects.requireNonNullElse(parsed.getDatabase(), "beans");
    this.run = run;
    MongoSchema.create(client, database);
    this.outbox = MongoOutbox.in(client, database, run.topic()).keySequences(TradeService.NAME);
  }

  private MongoCollection<Document> collection(String name) {
    return client.getDatabase(database).getCollection(name);
  }

  private Document toDocument(DeductBeans order) {
    return new Document("run", run.id()).append("order", order.trade());
  }

  @Override
  public void openAccounts() {
    collection("beans")
        .insertMany(
            run.users().stream()
                .map(user -> new Document("_id", user).append("beans", INITIAL_BEANS))
                .toList());
  }

  @Override
  public void startTradeService(Bowline bowline) {
    OutboxRelay.of(outbox, bowline.producer(TradeService.NAME)).start();
  }

  @Override
  public void placeTrade(Order order) throws Exception {
    DeductBeans event = Shop.toEvent(order);
    outbox.inTransaction(session -> {
      collection("trades").insertOne(session, toDocument(event));
      return outbox.append(session, run.toMessage(event));
    });
  }

  @Override
  public void startBeanService(Bowline bowline) {
    MongoInbox inbox = MongoInbox.in(client, database, BeanService.GROUP);
    bowline
        .consumer(run.spec(), BeanService.GROUP)
        .start(inbox.handler(MessageWork.typed(DeductBeans.JSON, this::deduct)));
  }

  private void deduct(DeductBeans order, Received message, ClientSession session) {
    collection("deducted").insertOne(session, toDocument(order));
    if (collection("beans")
            .updateOne(session, eq(order.user()), Updates.inc("beans", -order.beans()))
            .getMatchedCount()
        == 0) {
      throw new IllegalStateException(order.user() + " has no account");
    }
  }

  @Override
  public List<Order> readDeductions() {
    return collection("deducted")
        .find(eq("run", run.id()))
        .map(one -> Order.parse(one.getString("order")))
        .into(new ArrayList<>());
  }

  @Override
  public int readBalance(String user) {
    Document account = collection("beans").find(eq(user)).first();
    return account == null ? 0 : account.getInteger("beans");
  }

  @Override
  public void close() {
    client.close();
  }
}
