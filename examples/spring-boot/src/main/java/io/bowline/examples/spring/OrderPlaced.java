// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

/** Announces an order, whose number counts the orders of its customer; sent as JSON. */
record OrderPlaced(String customer, int number, String product) {}
