// SPDX-License-Identifier: Apache-2.0
/** The shop's module for orders. */
@NullMarked
package io.bowline.modulith.before.orders;

import org.jspecify.annotations.NullMarked;
