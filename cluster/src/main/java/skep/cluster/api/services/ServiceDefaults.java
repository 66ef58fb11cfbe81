package skep.cluster.api.services;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.model.ContainerSpec;
import skep.model.ContainerSpec.DnsConfig;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.ServiceSpecBuilder;
import skep.model.TaskSpec;
import skep.model.TaskSpec.RestartPolicy;

/// A service with defaults filled in (`insertDefaults=true`), for people to read. Never stored.
final class ServiceDefaults {
  private ServiceDefaults() {}

  static Service filled(Service service) {
    var spec = service.spec();
    var filled =
        ServiceSpecBuilder.builder()
            .name(spec.name())
            .labels(spec.labels())
            .taskTemplate(filled(spec.taskTemplate()))
            .mode(spec.mode())
            .updateConfig(Optional.of(filled(spec.updateConfig().orElse(noUpdateConfig()))))
            .rollbackConfig(Optional.of(filled(spec.rollbackConfig().orElse(noUpdateConfig()))))
            .endpointSpec(spec.endpointSpec())
            .build();
    return service.withSpec(filled);
  }

  private static TaskSpec filled(TaskSpec task) {
    return task.withContainerSpec(filled(task.containerSpec()))
        .withRestartPolicy(filled(task.restartPolicy()));
  }

  private static RestartPolicy filled(RestartPolicy policy) {
    return new RestartPolicy(
        policy.condition(),
        Optional.of(policy.delayOrDefault()),
        policy.maxAttempts(),
        Optional.of(policy.window().orElse(Duration.ZERO)));
  }

  private static UpdateConfig filled(UpdateConfig config) {
    return new UpdateConfig(
        config.parallelism(),
        Optional.of(config.delay().orElse(Duration.ZERO)),
        config.failureAction(),
        Optional.of(config.monitorOrDefault()),
        config.maxFailureRatio(),
        config.order());
  }

  private static UpdateConfig noUpdateConfig() {
    return ModelJson.read(UpdateConfig.class, "{\"Parallelism\":1}");
  }

  private static ContainerSpec filled(ContainerSpec c) {
    return c.withStopGracePeriod(Optional.of(c.stopGrace()))
        .withDnsConfig(
            Optional.of(c.dnsConfig().orElse(new DnsConfig(List.of(), List.of(), List.of()))));
  }
}
