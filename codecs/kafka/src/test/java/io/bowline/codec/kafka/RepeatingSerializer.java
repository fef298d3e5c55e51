// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serializer;

/** Writes headers that Kafka allows and a map of texts cannot hold. */
final class RepeatingSerializer implements Serializer<String> {
  @Override
  public byte[] serialize(String topic, String value) {
    return value.getBytes(UTF_8);
  }

  @Override
  public byte[] serialize(String topic, Headers headers, String value) {
    headers.add("hop", new byte[] {'a'}).add("none", null).add("hop", new byte[] {-1});
    headers.add("hop", new byte[] {'a'}).remove("stale").remove("schema");
    headers.add("schema", new byte[] {'2'});
    return serialize(topic, value);
  }
}
