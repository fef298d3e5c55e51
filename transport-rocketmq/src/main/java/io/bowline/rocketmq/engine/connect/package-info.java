// SPDX-License-Identifier: Apache-2.0
/**
 * Connections and calls to the proxy, and what their errors mean: the only package that uses
 * internal or shaded classes of rocketmq-client-java.
 */
@NullMarked
package io.bowline.rocketmq.engine.connect;

import org.jspecify.annotations.NullMarked;
