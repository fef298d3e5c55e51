// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import static com.mongodb.client.model.Filters.eq;

import com.mongodb.ConnectionString;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Updates;
import io.bowline.consumer.Handler;
import io.bowline.message.Message;
import io.bowline.mongodb.MongoInbox;
import io.bowline.mongodb.MongoOutbox;
import io.bowline.mongodb.MongoSchema;
import io.bowline.outbox.OutboxStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.Document;

/**
 * The data of a service in MongoDB: in the database that the address names, or in {@code beans}.
 */
final class MongoShopData implements ShopData {
  private final MongoClient client;
  private final String database;
  private final String runId;
  private final MongoOutbox outbox;

  MongoShopData(String address, String runId) {
    ConnectionString parsed = new ConnectionString(address);
    this.client = MongoClients.create(parsed);
    this.database = Objects.requireNonNullElse(parsed.getDatabase(), "beans");
    this.runId = runId;
    this.outbox = MongoOutbox.in(client, database, runId).keySequences(TradeService.SOURCE);
  }

  private MongoCollection<Document> collection(String name) {
    return client.getDatabase(database).getCollection(name);
  }

  private Document toDocument(Order order) {
    return new Document("run", runId).append("order", order.text());
  }

  private String accountId(String user) {
    return runId + " " + user;
  }

  @Override
  public void createTradeSchema() {
    MongoSchema.create(client, database);
  }

  @Override
  public OutboxStore outbox() {
    return outbox;
  }

  @Override
  public void saveTrade(Order order, Message message) throws Exception {
    outbox.inTransaction(
        session -> {
          collection("trades").insertOne(session, toDocument(order));
          return outbox.append(session, message);
        });
  }

  @Override
  public void createBeanSchemaAndUsers(int users) {
    MongoSchema.create(client, database);
    collection("beans")
        .insertMany(
            IntStream.range(0, users)
                .mapToObj(TradeService::userName)
                .map(
                    user ->
                        new Document("_id", accountId(user))
                            .append("run", runId)
                            .append("beans", BeanTables.INITIAL_BEANS))
                .toList());
  }

  @Override
  public Handler newDeductOnceHandler() {
    return MongoInbox.in(client, database, BeanService.GROUP)
        .handler((message, session) -> deductBeans(BeanService.parseOrder(message), session));
  }

  private void deductBeans(Order order, ClientSession session) {
    collection("deducted").insertOne(session, toDocument(order));
    if (collection("beans")
            .updateOne(session, eq(accountId(order.user())), Updates.inc("beans", -order.beans()))
            .getMatchedCount()
        != 1) {
      throw new IllegalArgumentException("No user has the name " + order.user());
    }
  }

  @Override
  public List<Order> readDeductions() {
    return collection("deducted")
        .find(eq("run", runId))
        .map(one -> Order.parse(one.getString("order")))
        .into(new ArrayList<>());
  }

  @Override
  public int countWrongBalances() {
    Map<String, Integer> spent =
        readDeductions().stream()
            .collect(
                Collectors.toMap(order -> accountId(order.user()), Order::beans, Integer::sum));
    int wrong = 0;
    for (Document account : collection("beans").find(eq("run", runId))) {
      if (account.getInteger("beans")
          != BeanTables.INITIAL_BEANS - spent.getOrDefault(account.getString("_id"), 0)) {
        wrong++;
      }
    }
    return wrong;
  }

  @Override
  public void close() {
    client.close();
  }
}
