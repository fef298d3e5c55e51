// SPDX-License-Identifier: Apache-2.0
/** Fault scenarios: steady traffic, services in child JVMs, and the journal of their effects. */
@NullMarked
package io.bowline.testkit.engine.scenario;

import org.jspecify.annotations.NullMarked;
