// SPDX-License-Identifier: Apache-2.0
/** The starter with the libraries that teams on MySQL and RocketMQ commonly use. */
@NullMarked
package io.bowline.mybatis;

import org.jspecify.annotations.NullMarked;
