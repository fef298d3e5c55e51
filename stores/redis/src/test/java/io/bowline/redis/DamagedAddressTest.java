// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static io.bowline.testkit.engine.InputFuzzer.tryParse;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.testkit.engine.InputFuzzer;
import io.bowline.testkit.engine.Seed;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(Seed.class)
class DamagedAddressTest {
  @Test
  void anAddressIsRefusedOrHasANode() {
    new InputFuzzer(Seed.value(), 3_000)
        .checkTextVariants(
            "redis://anna:pw@a.example:6379,b.example:6380/0?timeout=5s",
            text ->
                tryParse(() -> RedisAddressParser.parse(text), IllegalArgumentException.class)
                    .ifPresent(nodes -> assertFalse(nodes.isEmpty())));
  }
}
