// SPDX-License-Identifier: Apache-2.0
/** Routing and publishing with confirms. */
@NullMarked
package io.bowline.rabbitmq.engine.send;

import org.jspecify.annotations.NullMarked;
