// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.testkit.servers.Servers;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class OutboxWithJdbcIT {
  @Test
  void exactlyWhatWasCommittedArrives() throws Exception {
    try (BeanDatabase place = BeanDatabase.openOrStart(null);
        HikariDataSource database = BeanDatabase.newPool(place.url(), 8)) {
      assertTrue(new OutboxWithJdbc(Servers.kafka().address(), database).run());
    }
  }
}
