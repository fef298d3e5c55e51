// SPDX-License-Identifier: Apache-2.0
/** Tests of services that come from Spring Kafka, Spring AMQP or an outbox of their own. */
@NullMarked
package io.bowline.spring.ported;

import org.jspecify.annotations.NullMarked;
