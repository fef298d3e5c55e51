// SPDX-License-Identifier: Apache-2.0
/** Spring's transactions and the tables that take part in them. */
@NullMarked
package io.bowline.spring.engine.transaction;

import org.jspecify.annotations.NullMarked;
