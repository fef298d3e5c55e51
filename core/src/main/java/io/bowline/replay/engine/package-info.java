// SPDX-License-Identifier: Apache-2.0
/** The implementation of a replay of dead letters. */
@NullMarked
package io.bowline.replay.engine;

import org.jspecify.annotations.NullMarked;
