// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lettuce.core.RedisCredentials;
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
        "redis://my_user:s3cret",
        "redis://s3c_r:1/et@localhost",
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
  @SuppressWarnings("deprecation") // Lettuce 6 has no other way to read the login
  void aHostMayHaveAnUnderscore() {
    String address = "rediss://my_user:p%40ss_@";
    List<RedisURI> nodes = RedisAddressParser.parse(address + "shop_redis_1:6380,shop_redis_2");
    assertEquals(
        List.of("shop_redis_1", "shop_redis_2"), nodes.stream().map(RedisURI::getHost).toList());
    assertEquals(List.of(6380, 6379), nodes.stream().map(RedisURI::getPort).toList());

    RedisURI single = RedisAddressParser.parse(address + "shop_redis:6380/2").getFirst();
    RedisCredentials login =
        single.getCredentialsProvider().resolveCredentials().blockOptional().orElseThrow();
    assertEquals("my_user", login.getUsername());
    assertEquals("p@ss_", new String(login.getPassword()));
    assertEquals(2, single.getDatabase());
    assertTrue(single.isSsl());
  }

  @ParameterizedTest
  @ValueSource(strings = {"redis://me:s3cret\n@localhost", "redis://localhost\r:6379"})
  void aLineBreakInsideAnAddressIsNamed(String address) {
    String refusal =
        assertThrows(IllegalArgumentException.class, () -> RedisAddressParser.parse(address))
            .toString();
    assertTrue(refusal.contains("line break") && !refusal.contains("s3c"), refusal);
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
    RedisURI uri =
        RedisAddressParser.parse("redis-sentinel://localhost:1,localhost:2#main").getFirst();
    assertEquals(
        List.of(RedisAccess.ANSWER_WITHIN, RedisAccess.ANSWER_WITHIN),
        uri.getSentinels().stream().map(RedisURI::getTimeout).toList());
  }
}
