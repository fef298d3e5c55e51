// SPDX-License-Identifier: Apache-2.0
/** Runs servers in containers, by Testcontainers. */
@NullMarked
package io.bowline.testkit.engine.containers;

import org.jspecify.annotations.NullMarked;
