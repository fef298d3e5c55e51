// SPDX-License-Identifier: Apache-2.0
/** The manual's sample for Micronaut Data JPA. */
@NullMarked
package io.bowline.frameworks.micronaut.jpa;

import org.jspecify.annotations.NullMarked;
