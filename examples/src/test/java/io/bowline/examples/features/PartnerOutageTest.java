// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.features;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.examples.support.BeanDatabase;
import io.bowline.testkit.memory.InMemoryBroker;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

class PartnerOutageTest {
  @Test
  void storedOrdersSurviveARestartAndAreDeductedOnceAndInOrder() throws SQLException {
    String broker = InMemoryBroker.named("partner-outage").address();
    try (HikariDataSource database =
        BeanDatabase.newPool("jdbc:h2:mem:partner-outage;DB_CLOSE_DELAY=-1", 8)) {
      assertTrue(new PartnerOutage(broker, database).run());
    }
  }
}
