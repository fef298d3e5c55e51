// SPDX-License-Identifier: Apache-2.0
/** A Spring Boot service that places and bills orders, written in four ways. */
@NullMarked
package io.bowline.benchmarks.shop;

import org.jspecify.annotations.NullMarked;
