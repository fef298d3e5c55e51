// SPDX-License-Identifier: Apache-2.0
/** What a service from Spring Kafka or Spring AMQP keeps with {@code bowline.ported}. */
@NullMarked
package io.bowline.spring.engine.ported;

import org.jspecify.annotations.NullMarked;
