// SPDX-License-Identifier: Apache-2.0
/** Small internal tools that several features and modules share. */
@NullMarked
package io.bowline.engine;

import org.jspecify.annotations.NullMarked;
