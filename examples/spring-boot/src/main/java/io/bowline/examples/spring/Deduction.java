// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

/** Asks for the beans of a trade; sent as JSON. */
record Deduction(String user, int beans) {}
