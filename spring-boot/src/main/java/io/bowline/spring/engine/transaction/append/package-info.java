// SPDX-License-Identifier: Apache-2.0
/** Appends in Spring's transactions, and the commit that numbers them. */
@NullMarked
package io.bowline.spring.engine.transaction.append;

import org.jspecify.annotations.NullMarked;
