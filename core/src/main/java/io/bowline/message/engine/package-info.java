// SPDX-License-Identifier: Apache-2.0
/** The implementation of codecs, digests, derived ids and sets of numbers. */
@NullMarked
package io.bowline.message.engine;

import org.jspecify.annotations.NullMarked;
