// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import io.bowline.spring.BowlineListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;

/** Deducts the beans of each trade exactly once. */
@Service
public class BeanService {
  private static final Logger log = LoggerFactory.getLogger(BeanService.class);

  private final JdbcTemplate jdbc;

  BeanService(JdbcTemplate jdbc) {
    this.jdbc = jdbc;
  }

  /** Called for each message, in a transaction that also records it. */
  @BowlineListener(
      topic = "beans.deduct",
      group = "bean-service",
      deadLetters = "beans.dead",
      inbox = true)
  void deduct(Deduction deduction) {
    String user = deduction.user();
    jdbc.update("update account set beans = beans - ? where owner = ?", deduction.beans(), user);
    log.info("{} has {} beans left", user, left(user));
  }

  /** How many beans a user has. */
  public int left(String user) {
    Integer beans =
        jdbc.queryForObject("select beans from account where owner = ?", Integer.class, user);
    return beans == null ? 0 : beans;
  }
}
