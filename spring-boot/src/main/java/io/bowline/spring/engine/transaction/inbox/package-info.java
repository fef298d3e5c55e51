// SPDX-License-Identifier: Apache-2.0
/** The transactions of Spring that Bowline runs itself, above all for an inbox. */
@NullMarked
package io.bowline.spring.engine.transaction.inbox;

import org.jspecify.annotations.NullMarked;
