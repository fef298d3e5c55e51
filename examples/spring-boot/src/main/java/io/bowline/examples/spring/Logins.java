// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.security.autoconfigure.actuate.web.servlet.EndpointRequest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.security.authentication.ProviderManager;
import org.springframework.security.authentication.dao.DaoAuthenticationProvider;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.util.Assert;

/** Who may call what. The operator is no user of the application, and its users no operators. */
@Configuration(proxyBeanMethods = false)
class Logins {
  @Bean
  @Order(0)
  SecurityFilterChain actuator(HttpSecurity http, @Value("${operator.password}") String password)
      throws Exception {
    Assert.hasText(password, "Set OPERATOR_PASSWORD to the password of the user operator");
    var operator =
        User.withUsername("operator").password("{noop}" + password).roles("OPERATOR").build();
    var logins = new DaoAuthenticationProvider(new InMemoryUserDetailsManager(operator));
    var open = EndpointRequest.to("health", "prometheus");
    return http.securityMatcher(EndpointRequest.toAnyEndpoint())
        .authorizeHttpRequests(
            paths -> paths.requestMatchers(open).permitAll().anyRequest().hasRole("OPERATOR"))
        .authenticationManager(new ProviderManager(logins))
        .httpBasic(Customizer.withDefaults())
        .csrf(csrf -> csrf.disable())
        .build();
  }

  /** The chain above turns Boot's default one off, so the other routes need their own. */
  @Bean
  SecurityFilterChain application(HttpSecurity http) throws Exception {
    return http.authorizeHttpRequests(paths -> paths.anyRequest().authenticated())
        .httpBasic(Customizer.withDefaults())
        .csrf(csrf -> csrf.ignoringRequestMatchers("/customers/**")) // an API for programs
        .build();
  }
}
