// SPDX-License-Identifier: Apache-2.0
/** Services with Flyway and JPA whose tables are not in PostgreSQL's default schema. */
@NullMarked
package io.bowline.examples.schemas;

import org.jspecify.annotations.NullMarked;
