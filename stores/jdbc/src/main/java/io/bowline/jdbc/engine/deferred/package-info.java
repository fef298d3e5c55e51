// SPDX-License-Identifier: Apache-2.0
/** Appends that are numbered just before the commit of their transaction. */
@NullMarked
package io.bowline.jdbc.engine.deferred;

import org.jspecify.annotations.NullMarked;
