// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lettuce.core.RedisURI;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No connection is opened: that happens on first use. */
final class RedisAddressParserTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "redis://me:s3cret",
        "redis://me:s3c,ret",
        "redis://s3c,r/et@localhost",
        "redis://me:s3cret@localhost:1,",
        "redis://me:s3c#ret@localhost",
        "redis://s3c#ret@localhost",
        "redis://me:s3c?ret@localhost",
        "redis://me:s3c/ret@localhost",
        "redis://localhost&password=s3cret",
        "redis-sentinel://s3c#ret@localhost#main",
      })
  void aPasswordIsNeverTakenForTheHost(String address) {
    Exception refused =
        assertThrows(IllegalArgumentException.class, () -> RedisAccess.connect(address).close());
    assertFalse(refused.toString().contains("s3c"), refused::toString);
    assertNull(refused.getCause());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "redis://me:s3c%23r%40et@localhost:6379/1?clientName=a@b",
        "redis://localhost?clientName=a@b",
        "rediss://s3cret@[::1]:6379",
        "redis://local_host",
        " 'REDIS://localhost:6379'\r",
        "redis-sentinel://:s3cret@localhost:1,localhost:2/0#main",
        "redis-sentinel://[::1]:2#main",
      })
  void wellFormedAddressesAreAccepted(String address) {
    RedisAccess.connect(address).close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"?a=b", "?ab", "#x", "?a=b&c"})
  void aPasswordThatLooksLikeAHostWithASettingIsRefused(String end) {
    assertThrows(
        IllegalArgumentException.class,
        () -> RedisAddressParser.parse("redis://me:p@s3cret" + end + "@h"));
  }

  @Test
  void eachNodeOfAClusterGetsTheLoginAndTls() {
    List<RedisURI> nodes =
        RedisAddressParser.parse("rediss://me:a,b@localhost:1,[::1]:2,localhost/0");
    assertEquals(List.of(1, 2, 6379), nodes.stream().map(RedisURI::getPort).toList());
    nodes.forEach(node -> assertTrue(node.toString().startsWith("rediss://me:*"), node::toString));
  }

  @Test
  void aSilentSentinelGetsNoMoreTimeThanAServer() {
    RedisURI uri = RedisAddressParser.parse("redis-sentinel://localhost:1,localhost:2#main").get(0);
    assertEquals(
        List.of(RedisAccess.ANSWER_WITHIN, RedisAccess.ANSWER_WITHIN),
        uri.getSentinels().stream().map(RedisURI::getTimeout).toList());
  }
}
