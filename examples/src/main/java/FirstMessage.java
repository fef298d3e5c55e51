// SPDX-License-Identifier: Apache-2.0
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;

void main(String[] arguments) throws Exception {
  var database = new HikariDataSource();
  database.setJdbcUrl("jdbc:h2:mem:shop;DB_CLOSE_ON_EXIT=FALSE");
  JdbcSchema.of(database).create();
  try (var connection = database.getConnection()) {
    update(connection, "create table purchases (customer varchar(100))");
    update(connection, "create table invoices (customer varchar(100))");
  }

  var bowline = Bowline.connect(arguments.length > 0 ? arguments[0] : "kafka://localhost:9092");
  Runtime.getRuntime().addShutdownHook(new Thread(bowline::close));
  var topic = TopicSpec.of("purchases").groups("billing").deadLetters("purchases.dead");
  bowline.admin().ensure(topic);

  var inbox = JdbcInbox.in(database, "billing").open();
  bowline.consumer(topic, "billing").start(inbox.handler(this::bill));

  var outbox = JdbcOutbox.in(database, "shop");
  OutboxRelay.of(outbox, bowline.producer("shop")).start();
  outbox.inTransaction(connection -> { // the message is sent if and only if this commits
    update(connection, "insert into purchases values (?)", "anna");
    return outbox.append(connection, Message.to("purchases").key("anna").text("anna"));
  });
}

// The invoice is committed once, even if the message arrives twice.
void bill(Received message, Connection connection) throws SQLException {
  update(connection, "insert into invoices values (?)", message.text());
  IO.println("Billed " + message.text());
}

void update(Connection connection, String sql, String... values) throws SQLException {
  try (var statement = connection.prepareStatement(sql)) {
    for (int i = 0; i < values.length; i++) {
      statement.setString(i + 1, values[i]);
    }
    statement.executeUpdate();
  }
}
