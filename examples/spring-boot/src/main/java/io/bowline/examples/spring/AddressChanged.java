// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import io.bowline.message.BowlineEvent;

/** Announces the address for a customer's later orders; sent as JSON. */
@BowlineEvent(topic = "orders", key = "customer", type = "address.changed")
record AddressChanged(String customer, String address) {}
