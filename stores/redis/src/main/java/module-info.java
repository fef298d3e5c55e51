// SPDX-License-Identifier: Apache-2.0
/** Stores in Redis. */
// Lettuce is an automatic module with a stable name.
@SuppressWarnings({"requires-automatic", "requires-transitive-automatic"})
module io.bowline.redis {
  requires transitive io.bowline.core;
  requires transitive lettuce.core;
  requires org.slf4j;

  // For Lettuce, which as an automatic module cannot require them.
  requires io.netty.handler;
  requires io.netty.resolver.dns;

  exports io.bowline.redis;
}
