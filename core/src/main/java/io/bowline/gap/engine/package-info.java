// SPDX-License-Identifier: Apache-2.0
/** The implementation of loss detection, without threads and I/O. */
@NullMarked
package io.bowline.gap.engine;

import org.jspecify.annotations.NullMarked;
