// SPDX-License-Identifier: Apache-2.0
/** Tests of a service's start, with its topics, and of its end. */
@NullMarked
package io.bowline.spring.lifecycle;

import org.jspecify.annotations.NullMarked;
