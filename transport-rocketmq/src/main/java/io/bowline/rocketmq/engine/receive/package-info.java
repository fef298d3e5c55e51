// SPDX-License-Identifier: Apache-2.0
/** Receiving messages, keeping them invisible and acknowledging them. */
@NullMarked
package io.bowline.rocketmq.engine.receive;

import org.jspecify.annotations.NullMarked;
