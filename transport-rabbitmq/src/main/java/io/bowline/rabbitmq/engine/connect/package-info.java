// SPDX-License-Identifier: Apache-2.0
/** Connections and channels, and what their errors mean. */
@NullMarked
package io.bowline.rabbitmq.engine.connect;

import org.jspecify.annotations.NullMarked;
