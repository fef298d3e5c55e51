// SPDX-License-Identifier: Apache-2.0
package io.bowline.modulith.before.orders;

import org.springframework.modulith.events.Externalized;

/** An event for RabbitMQ whose routing key is computed. */
@Externalized("shop-points::#{'points.' + #this.customer()}")
public record PointsEarned(int order, String customer) {}
