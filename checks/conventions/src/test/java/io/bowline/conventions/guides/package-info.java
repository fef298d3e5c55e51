// SPDX-License-Identifier: Apache-2.0
/** Runs the samples that the guides quote, and checks their effects. */
@NullMarked
package io.bowline.conventions.guides;

import org.jspecify.annotations.NullMarked;
