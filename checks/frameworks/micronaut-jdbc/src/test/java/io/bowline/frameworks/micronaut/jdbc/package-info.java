// SPDX-License-Identifier: Apache-2.0
/** The manual's sample for Micronaut Data JDBC. */
@NullMarked
package io.bowline.frameworks.micronaut.jdbc;

import org.jspecify.annotations.NullMarked;
