package skep.model;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.model.ContainerSpec.DnsConfig;
import skep.model.ContainerSpec.HealthConfig;
import skep.model.ContainerSpec.Mount;
import skep.model.StoredFile.FileReference;
import skep.model.TaskSpec.RestartPolicy;
import skep.text.Value;

/// One form for all task templates that ask for the same container. Clients send a spec back with
/// defaults spelled out (docker-py) or with lists in another order (Docker's CLI), and no task is
/// replaced for that. Only for comparisons: the stored spec stays as it was given.
final class CanonicalSpec {
  private static final DnsConfig NO_DNS = new DnsConfig(List.of(), List.of(), List.of());
  private static final HealthConfig NO_HEALTH =
      new HealthConfig(
          List.of(), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), 0);

  private CanonicalSpec() {}

  static TaskSpec of(TaskSpec spec) {
    var restart = spec.restartPolicy();
    return spec.withContainerSpec(of(spec.containerSpec()))
        .withRestartPolicy(
            new RestartPolicy(
                restart.condition(),
                Optional.of(restart.delayOrDefault()),
                restart.maxAttempts(),
                given(restart.window())))
        .withLogDriver(
            spec.logDriver().filter(log -> !log.name().isEmpty() || !log.options().isEmpty()));
  }

  private static ContainerSpec of(ContainerSpec spec) {
    return spec.withStopGracePeriod(Optional.of(spec.stopGrace()))
        .withInit(spec.init().filter(isOn -> isOn))
        .withDnsConfig(spec.dnsConfig().filter(dns -> !dns.equals(NO_DNS)))
        .withHealthcheck(
            spec.healthcheck().map(CanonicalSpec::of).filter(check -> !check.equals(NO_HEALTH)))
        .withPrivileges(
            withoutDefault(
                withoutDefault(spec.privileges(), "Seccomp.Mode", "default"),
                "AppArmor.Mode",
                "default"))
        .withEnv(environment(spec.env()))
        .withMounts(
            spec.mounts().stream()
                .map(CanonicalSpec::of)
                .sorted(Comparator.comparing(Mount::target))
                .toList())
        .withSecrets(byPath(spec.secrets()))
        .withConfigs(byPath(spec.configs()))
        .withGroups(spec.groups().stream().sorted().toList())
        .withCapabilityAdd(spec.capabilityAdd().stream().sorted().toList())
        .withCapabilityDrop(spec.capabilityDrop().stream().sorted().toList())
        .withUlimits(
            spec.ulimits().stream()
                .sorted(Comparator.comparing(ContainerSpec.Ulimit::name))
                .toList());
  }

  private static HealthConfig of(HealthConfig check) {
    return new HealthConfig(
        check.test(),
        given(check.interval()),
        given(check.timeout()),
        given(check.startPeriod()),
        given(check.startInterval()),
        check.retries());
  }

  private static Mount of(Mount mount) {
    return mount
        .with()
        .bindOptions(withoutDefault(mount.bindOptions(), "Propagation", "rprivate"))
        .tmpfsOptions(
            withoutDefault(withoutDefault(mount.tmpfsOptions(), "SizeBytes", "0"), "Mode", "0"))
        .build();
  }

  /// The last value of each variable, by name.
  static List<String> environment(List<String> variables) {
    var byName = new TreeMap<String, String>();
    variables.forEach(variable -> byName.put(variable.split("=", 2)[0], variable));
    return List.copyOf(byName.values());
  }

  private static <T extends FileReference> List<T> byPath(List<T> files) {
    return files.stream().sorted(Comparator.comparing(FileReference::path)).toList();
  }

  private static Value withoutDefault(Value options, String path, String text) {
    return options.at(path).text().equals(text) ? options.with(path, Value.nothing()) : options;
  }

  private static Optional<Duration> given(Optional<Duration> duration) {
    return duration.filter(time -> !time.isZero());
  }
}
