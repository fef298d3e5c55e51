// SPDX-License-Identifier: Apache-2.0
/** Tests of appends in Spring's transactions, and of the starter's relay. */
@NullMarked
package io.bowline.spring.outbox;

import org.jspecify.annotations.NullMarked;
