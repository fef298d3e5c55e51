// SPDX-License-Identifier: Apache-2.0
/** Tests of the tables of all stores: their creation, rights, growth, search and purge. */
@NullMarked
package io.bowline.jdbc.tables;

import org.jspecify.annotations.NullMarked;
