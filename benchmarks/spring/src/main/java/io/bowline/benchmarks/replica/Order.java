// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.replica;

/** An order. One that is not billable fails in each call of the listener. */
record Order(int id, String customer, boolean billable) {}
