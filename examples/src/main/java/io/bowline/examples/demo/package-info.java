// SPDX-License-Identifier: Apache-2.0
/**
 * The harness behind {@code ./demo}, which runs services, makes them fail and counts the result.
 */
@NullMarked
package io.bowline.examples.demo;

import org.jspecify.annotations.NullMarked;
