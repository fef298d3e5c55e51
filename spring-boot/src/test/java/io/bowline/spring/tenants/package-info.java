// SPDX-License-Identifier: Apache-2.0
/** Tests of services with a database for each tenant. */
@NullMarked
package io.bowline.spring.tenants;

import org.jspecify.annotations.NullMarked;
