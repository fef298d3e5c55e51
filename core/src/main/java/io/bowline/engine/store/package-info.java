// SPDX-License-Identifier: Apache-2.0
/** The contract between core and the stores, beyond their public interfaces. */
@NullMarked
package io.bowline.engine.store;

import org.jspecify.annotations.NullMarked;
