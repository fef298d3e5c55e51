// SPDX-License-Identifier: Apache-2.0
/** The audit of the brokers' settings. */
@NullMarked
package io.bowline.rocketmq.engine.audit;

import org.jspecify.annotations.NullMarked;
