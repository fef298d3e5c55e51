// SPDX-License-Identifier: Apache-2.0
/** What users program against, compared with the released version. */
@NullMarked
package io.bowline.compatibility;

import org.jspecify.annotations.NullMarked;
