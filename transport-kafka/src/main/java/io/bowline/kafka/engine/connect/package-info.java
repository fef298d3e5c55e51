// SPDX-License-Identifier: Apache-2.0
/** Settings, logins and the shared admin client, and what the errors of Kafka's clients mean. */
@NullMarked
package io.bowline.kafka.engine.connect;

import org.jspecify.annotations.NullMarked;
