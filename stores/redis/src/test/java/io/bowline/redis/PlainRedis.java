// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.testkit.servers.BrokerServer;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import java.net.URI;
import java.util.List;

/** Direct connections to servers, as an operator has them. */
final class PlainRedis implements AutoCloseable {
  private static final LuaScript COUNT = LuaScript.of("return {redis.call('INCR', KEYS[1])}");

  private final RedisClient client = RedisClient.create();

  /** Raises a counter through Bowline, and returns it. */
  static long count(RedisAccess redis, String key) {
    return (Long) redis.runScript("Counting", COUNT, List.of(key)).getFirst();
  }

  static int port(BrokerServer server) {
    return URI.create(server.address()).getPort();
  }

  /** Opens a connection, which is closed with this object. */
  RedisCommands<String, String> at(BrokerServer server) {
    return client.connect(RedisURI.create("127.0.0.1", port(server))).sync();
  }

  @Override
  public void close() {
    client.shutdown();
  }
}
