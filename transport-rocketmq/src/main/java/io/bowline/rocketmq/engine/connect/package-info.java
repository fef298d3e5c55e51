// SPDX-License-Identifier: Apache-2.0
/** Connections and calls to the proxy, and what their errors mean. */
@NullMarked
package io.bowline.rocketmq.engine.connect;

import org.jspecify.annotations.NullMarked;
