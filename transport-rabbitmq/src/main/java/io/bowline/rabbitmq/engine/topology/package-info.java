// SPDX-License-Identifier: Apache-2.0
/** Exchanges, queues and bindings, and the form that a message has in them. */
@NullMarked
package io.bowline.rabbitmq.engine.topology;

import org.jspecify.annotations.NullMarked;
