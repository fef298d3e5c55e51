// SPDX-License-Identifier: Apache-2.0
/** Conversion between messages and Kafka's records. */
@NullMarked
package io.bowline.kafka.engine.message;

import org.jspecify.annotations.NullMarked;
