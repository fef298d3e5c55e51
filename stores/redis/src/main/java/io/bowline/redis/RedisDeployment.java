// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;

/** The servers behind a {@link RedisAccess}, and the way to the one that has a key. Thread-safe. */
interface RedisDeployment {
  /** The shortest time between replacing two connections after failures: 1 s. */
  Duration MIN_RECONNECT_INTERVAL = Duration.ofSeconds(1);

  /** Runs a script at most once, on the primary that has its keys. */
  List<Object> runScript(LuaScript script, String[] keys, byte[][] values) throws TimeoutException;

  /** Whether the keys are known to be on several servers, which fail independently. */
  boolean isSharded();

  /** Closes the connections. */
  void close();
}
