// SPDX-License-Identifier: Apache-2.0
/** Tests that need all transports, or a program in a JVM of its own. */
@NullMarked
package io.bowline.examples;

import org.jspecify.annotations.NullMarked;
