// SPDX-License-Identifier: Apache-2.0
package io.bowline.modulith.after;

import org.springframework.amqp.support.converter.JacksonJsonMessageConverter;
import org.springframework.amqp.support.converter.MessageConverter;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import tools.jackson.databind.json.JsonMapper;

/** The application. */
@SpringBootApplication
public class Shop {
  Shop() {}

  @Bean
  MessageConverter amqpJson(JsonMapper mapper) {
    return new JacksonJsonMessageConverter(mapper);
  }
}
