// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import io.bowline.message.BowlineEvent;

/** Announces an order, whose number counts the orders of its customer; sent as JSON. */
@BowlineEvent(topic = "orders", key = "customer", type = "order.placed")
record OrderPlaced(String customer, int number, String product) {}
