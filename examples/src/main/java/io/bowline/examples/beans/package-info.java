// SPDX-License-Identifier: Apache-2.0
/**
 * The example to copy: a trade service orders beans to be deducted, and a bean service deducts them
 * exactly once.
 */
@NullMarked
package io.bowline.examples.beans;

import org.jspecify.annotations.NullMarked;
