// SPDX-License-Identifier: Apache-2.0
/** Faulty data sources and sample messages for the kits of stores. */
@NullMarked
package io.bowline.testkit.engine.store;

import org.jspecify.annotations.NullMarked;
