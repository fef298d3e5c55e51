// SPDX-License-Identifier: Apache-2.0
/** Whole Spring Boot services, which are in the module {@code benchmarks/spring}. */
@NullMarked
package io.bowline.benchmarks.spring;

import org.jspecify.annotations.NullMarked;
