// SPDX-License-Identifier: Apache-2.0
/**
 * Simulations of producers, consumers and a failing broker in virtual time, repeatable by their
 * seed.
 */
@NullMarked
package io.bowline.testkit.simulation;

import org.jspecify.annotations.NullMarked;
