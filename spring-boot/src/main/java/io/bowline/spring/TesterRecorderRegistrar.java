// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.micrometer.observation.ObservationRegistry;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Connects the recording of a {@link BowlineTester} before any bean can send. */
final class TesterRecorderRegistrar implements BeanFactoryPostProcessor {
  private final TesterMessageRecorder recording = new TesterMessageRecorder();

  TesterMessageRecorder recording() {
    return recording;
  }

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
    if (beans.getBeanNamesForType(ObservationRegistry.class, true, false).length == 0) {
      ObservationRegistry own = ObservationRegistry.create();
      own.observationConfig().observationHandler(recording);
      beans.registerSingleton("bowlineTesterObservationRegistry", own);
    }
    beans.addBeanPostProcessor(
        new BeanPostProcessor() {
          @Override
          public Object postProcessAfterInitialization(Object bean, String name) {
            if (bean instanceof ObservationRegistry registry) {
              registry.observationConfig().observationHandler(recording);
            }
            return bean;
          }
        });
  }
}
