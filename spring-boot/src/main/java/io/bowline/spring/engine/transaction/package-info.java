// SPDX-License-Identifier: Apache-2.0
/** The settings and tables of the stores that take part in Spring's transactions. */
@NullMarked
package io.bowline.spring.engine.transaction;

import org.jspecify.annotations.NullMarked;
