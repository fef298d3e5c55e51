// SPDX-License-Identifier: Apache-2.0
/** Tests of listeners with an inbox in Spring's transactions. */
@NullMarked
package io.bowline.spring.inbox;

import org.jspecify.annotations.NullMarked;
