// SPDX-License-Identifier: Apache-2.0
/** The audit of a cluster's and its queues' settings. */
@NullMarked
package io.bowline.rabbitmq.engine.audit;

import org.jspecify.annotations.NullMarked;
