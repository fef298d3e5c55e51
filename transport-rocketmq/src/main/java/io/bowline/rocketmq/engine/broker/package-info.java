// SPDX-License-Identifier: Apache-2.0
/** What name servers and brokers store about topics and groups. */
@NullMarked
package io.bowline.rocketmq.engine.broker;

import org.jspecify.annotations.NullMarked;
