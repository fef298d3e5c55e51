// SPDX-License-Identifier: Apache-2.0
/** The names of the exchanges and queues that stand for topics, groups and lanes. */
@NullMarked
package io.bowline.rabbitmq.engine.names;

import org.jspecify.annotations.NullMarked;
