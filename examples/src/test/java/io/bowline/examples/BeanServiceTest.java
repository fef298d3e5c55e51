// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.Handler;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BeanServiceTest {
  private static final String TOPIC = "beans.deduct";

  private final ShopData data = ShopData.connect("jdbc:h2:mem:bean-service", TOPIC);
  private final Order order = new Order(TradeService.userName(0), 1, 100);

  @BeforeEach
  void prepare() throws SQLException {
    data.createBeanSchemaAndUsers(1);
  }

  @AfterEach
  void close() {
    data.close();
  }

  @Test
  void aDeductionIsReportedAfterItsCommit() throws Exception {
    List<List<Order>> inTablesWhenReported = new ArrayList<>();
    PrintStream out =
        new PrintStream(new ByteArrayOutputStream(), true, UTF_8) {
          @Override
          public void print(String line) {
            assertEquals(BeanService.DEDUCTED_OUTPUT_PREFIX + order.text() + "\n", line);
            inTablesWhenReported.add(deducted());
          }
        };
    Handler handler = new BeanService(data, out).handler();
    handler.handle(message());
    handler.handle(message());

    assertEquals(List.of(List.of(order), List.of(order)), inTablesWhenReported);
  }

  private List<Order> deducted() {
    try {
      return data.readDeductions();
    } catch (SQLException failure) {
      throw new AssertionError(failure);
    }
  }

  private Received message() {
    Origin origin = new Origin(TOPIC, 0, "0", TOPIC + "/0/0");
    return Received.of(origin, order.user(), Map.of(), order.text().getBytes(UTF_8));
  }
}
