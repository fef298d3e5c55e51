// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.tutorial;

import io.bowline.message.BowlineEvent;

/** The message from the order service to the billing service. It is sent as JSON. */
@BowlineEvent(topic = "orders", key = "customer", type = "order.placed")
public record OrderPlaced(long order, String customer, int amount) {}
