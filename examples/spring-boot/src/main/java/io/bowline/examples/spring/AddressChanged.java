// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

/** Announces the address for a customer's later orders; sent as JSON. */
record AddressChanged(String customer, String address) {}
