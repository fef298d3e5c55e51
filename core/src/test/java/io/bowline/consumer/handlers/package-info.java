// SPDX-License-Identifier: Apache-2.0
/** Tests of the kinds of handlers, and which messages reach them. */
@NullMarked
package io.bowline.consumer.handlers;

import org.jspecify.annotations.NullMarked;
