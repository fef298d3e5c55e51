// SPDX-License-Identifier: Apache-2.0
/** The shop's module for orders. */
@NullMarked
package io.bowline.modulith.after.orders;

import org.jspecify.annotations.NullMarked;
