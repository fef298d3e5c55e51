// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.bowline.codec.jackson.JacksonCodec;
import java.lang.reflect.Type;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.messaging.handler.invocation.HandlerMethodArgumentResolver;
import org.springframework.validation.Validator;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/** Consumers for methods with {@link BowlineListener}. */
@AutoConfiguration(
    after = {BowlineAutoConfiguration.class, BowlineJdbcAutoConfiguration.class},
    afterName = {
      "org.springframework.boot.autoconfigure.jackson.JacksonAutoConfiguration",
      "org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration"
    })
@EnableConfigurationProperties(ListenerProperties.class)
public final class BowlineListenerAutoConfiguration {

  @Bean
  static ListenerScan bowlineListenerScan(ConfigurableListableBeanFactory beans) {
    return new ListenerScan(beans);
  }

  @Bean
  ListenerRegistry bowlineListeners(
      ListenerScan scan,
      Brokers brokers,
      ListenerProperties properties,
      ConfigurableListableBeanFactory beans,
      Environment environment) {
    ListenerProperties.requireKnown(environment);
    ListenerValues values =
        new ListenerValues(
            beans.getBeanProvider(ValueCodecs.class), beans.getBeanProvider(Validator.class));
    ObjectProvider<HandlerMethodArgumentResolver> resolvers =
        beans.getBeanProvider(HandlerMethodArgumentResolver.class);
    return new ListenerRegistry(
        scan,
        new Listener.Factory(
            new ListenerTexts(beans),
            properties,
            () -> ListenerArguments.Sources.of(values, resolvers.orderedStream(), beans)),
        new ListenerConsumers(
            brokers,
            beans.getBeanProvider(ListenerInboxes.class),
            beans.getBeanProvider(ConsumerCustomizer.class),
            environment));
  }

  @Bean
  ValueMessages bowlineValueMessages(ObjectProvider<ValueCodecs> codecs) {
    return new ValueMessages(codecs);
  }

  /** With Jackson 3, as on Boot 4. */
  @Configuration(proxyBeanMethods = false)
  @Order(1)
  @ConditionalOnClass({JsonMapper.class, JacksonCodec.class})
  @ConditionalOnSingleCandidate(JsonMapper.class)
  static class Jackson3Configuration {
    @Bean
    @ConditionalOnMissingBean
    ValueCodecs bowlineValues(JsonMapper mapper) {
      return type -> JacksonCodec.of(reference(type), mapper);
    }

    private static TypeReference<Object> reference(Type type) {
      return new TypeReference<>() {
        @Override
        public Type getType() {
          return type;
        }
      };
    }
  }

  /** With Jackson 2, as on Boot 3, which has no mapper of its own in a service without web. */
  @Configuration(proxyBeanMethods = false)
  @Order(2)
  @ConditionalOnClass(ObjectMapper.class)
  static class Jackson2Configuration {
    @Bean
    @ConditionalOnMissingBean
    ValueCodecs bowlineValues(ObjectProvider<ObjectMapper> mappers) {
      ObjectMapper mapper = mappers.getIfUnique(Jackson2Codec::mapper);
      return type -> new Jackson2Codec(mapper, type);
    }
  }
}
