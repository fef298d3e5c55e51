// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import org.springframework.data.jpa.repository.JpaRepository;

interface Invoices extends JpaRepository<Invoice, Long> {}
