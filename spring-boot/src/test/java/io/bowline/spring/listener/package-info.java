// SPDX-License-Identifier: Apache-2.0
/** Tests of listener methods and their registry. */
@NullMarked
package io.bowline.spring.listener;

import org.jspecify.annotations.NullMarked;
