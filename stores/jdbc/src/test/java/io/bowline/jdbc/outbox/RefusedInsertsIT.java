// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What the exception says when the database refuses the row of a message. */
final class RefusedInsertsIT {
  private static final String CARD = "4539148803436467";
  private static final String TOKEN = "madeuptoken";
  private static final Message ORDER =
      Message.to("orders").key("anna").header("auth", TOKEN).text(CARD);

  @ParameterizedTest
  @EnumSource
  void theExceptionNamesTheCauseAndQuotesNoMessage(TestDatabases kind) throws SQLException {
    DataSource database = kind.empty();
    JdbcSchema.of(database).create();
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("alter table bowline_outbox add constraint closed check (outbox = 'none')");
    }
    JdbcOutbox plain = JdbcOutbox.in(database, "shop");
    for (JdbcOutbox outbox : List.of(plain, plain.keySequences("shop"))) {
      for (List<Message> orders : List.of(List.of(ORDER), List.of(ORDER, ORDER))) {
        String said =
            textsOf(
                assertThrows(
                    Exception.class,
                    () -> outbox.inTransaction(connection -> outbox.append(connection, orders))));
        assertTrue(said.contains("closed"), said);
        for (String secret : List.of(CARD, TOKEN)) {
          assertFalse(said.contains(secret), said);
          assertFalse(said.contains(HexFormat.of().formatHex(secret.getBytes(UTF_8))), said);
        }
      }
    }
  }

  private static String textsOf(Throwable failure) {
    StringBuilder texts = new StringBuilder(failure.toString().toLowerCase(Locale.ROOT));
    SQLException next = failure instanceof SQLException sql ? sql.getNextException() : null;
    Stream.concat(Stream.of(failure.getCause(), next), Stream.of(failure.getSuppressed()))
        .filter(Objects::nonNull)
        .forEach(other -> texts.append('\n').append(textsOf(other)));
    return texts.toString();
  }
}
