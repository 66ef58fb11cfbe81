package skep.core.requests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.core.requests.ControlException.invalid;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.Pattern;
import skep.base.text.ClosestWord;
import skep.core.members.ServiceCluster;
import skep.core.routing.HoldTime;
import skep.model.CanaryRule;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.Constraint;
import skep.model.ContainerHooks;
import skep.model.ContainerSpec;
import skep.model.ContainerSpec.HealthConfig;
import skep.model.GenericResource;
import skep.model.Limits;
import skep.model.ModelJson;
import skep.model.PrivatePorts;
import skep.model.RolloutLabels;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.SocketAccess;
import skep.model.TaskSpec;
import skep.model.TaskSpec.ResourceLimits;
import skep.spec.ClientAddress;
import skep.spec.ContainerOption;
import skep.spec.DiscoveryRole;
import skep.spec.ErrorThreshold;
import skep.spec.SharedNetwork;
import skep.spec.SoftMemoryLimit;
import skep.spec.StartTimeout;
import skep.spec.TmpfsOptions;
import skep.spec.template.TaskTemplate;
import skep.spec.template.Template.TemplateException;

/// Validates service specs before they are stored, with swarmkit's texts (its
/// `manager/controlapi/service.go`).
final class ServiceSpecCheck {
  // Lengths are checked before these patterns, so matching is always fast.
  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9_-]*[a-zA-Z0-9])?");
  private static final int NAME_LENGTH_MAX = 63;

  /// A repository of 255 characters, a tag of 128 and a digest.
  private static final int IMAGE_LENGTH_MAX = 456;

  /// Catches typing mistakes in an image reference before a node tries to pull it. A registry has a
  /// dot, a port or a capital in its name; a repository has no capitals.
  private static final Pattern IMAGE =
      Pattern.compile(
          "([a-zA-Z0-9-]*[.:A-Z][a-zA-Z0-9.:-]*/)?[a-z0-9][a-z0-9._/-]*("
              + ":[A-Za-z0-9_][A-Za-z0-9_.-]{0,127})?(@sha256:[0-9a-f]{64})?");

  /// The capabilities of Linux, and Docker's word for all of them.
  private static final List<String> CAPABILITIES =
      List.of(
          """
          ALL AUDIT_CONTROL AUDIT_READ AUDIT_WRITE BLOCK_SUSPEND BPF CHECKPOINT_RESTORE CHOWN
          DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID IPC_LOCK IPC_OWNER KILL LEASE LINUX_IMMUTABLE
          MAC_ADMIN MAC_OVERRIDE MKNOD NET_ADMIN NET_BIND_SERVICE NET_BROADCAST NET_RAW PERFMON
          SETFCAP SETGID SETPCAP SETUID SYS_ADMIN SYS_BOOT SYS_CHROOT SYS_MODULE SYS_NICE SYS_PACCT
          SYS_PTRACE SYS_RAWIO SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG SYSLOG WAKE_ALARM
          """
              .split("\\s"));

  private static final Duration HEALTH_PERIOD_MIN = Duration.ofMillis(1);
  private static final long CPU_MIN_NANOS = 1_000_000;
  private static final long MEMORY_MIN_BYTES = 4L << 20;

  private ServiceSpecCheck() {}

  /// @throws ControlException INVALID, with the reason
  static void check(ServiceSpec spec) {
    if (spec.name().length() > NAME_LENGTH_MAX) {
      throw invalid("name must be 63 characters or fewer");
    }
    if (!NAME.matcher(spec.name()).matches()) {
      throw invalid("name must be valid as a DNS name component");
    }
    var template = spec.taskTemplate();
    var container = template.containerSpec();
    length("service", ModelJson.bytes(spec), Limits.SERVICE_SPEC_BYTES_MAX);
    var others = template.withContainerSpec(container.withEnv(List.of()));
    texts("service", ModelJson.bytes(spec.withTaskTemplate(others)));
    container(container);
    task(spec.taskTemplate());
    try {
      TaskTemplate.check(spec);
    } catch (TemplateException e) {
      throw invalid("ContainerSpec: " + e.getMessage());
    }
    SocketAccess.problem(spec.labels())
        .or(() -> ClientAddress.problem(spec))
        .or(() -> PrivatePorts.problem(spec))
        .or(() -> DiscoveryRole.problem(spec.labels()))
        .or(() -> SoftMemoryLimit.problem(spec.labels()))
        .or(() -> ErrorThreshold.problem(spec.labels()))
        .or(() -> SharedNetwork.problem(spec))
        .or(() -> StartTimeout.problem(spec.labels()))
        .or(() -> HoldTime.problem(spec.labels()))
        .or(() -> ComposeLabels.unhealthyProblem(spec.labels()))
        .or(() -> ComposeOrder.problem(spec))
        .or(() -> ServiceCluster.problem(spec))
        .or(() -> RolloutLabels.fault(spec.labels()))
        .or(() -> CanaryRule.problem(spec.labels()))
        .ifPresent(problem -> {
          throw invalid(problem);
        });
    few("ports", spec.endpointSpec().ports().size());
    mode(spec);
    ScheduleRules.check(spec);
    spec.updateConfig().ifPresent(config -> update("update", config));
    spec.rollbackConfig().ifPresent(config -> update("rollback", config));
  }

  private static void mode(ServiceSpec spec) {
    var mode = spec.mode();
    if (mode.count() > 1) {
      throw invalid("a service has one mode, not %d".formatted(mode.count()));
    }
    if (mode.replicatedJob().isPresent()) {
      if (mode.replicatedJob().get().concurrent() < 0) {
        throw invalid("Maximum concurrent jobs must not be negative");
      }
      if (mode.replicas() < 0) {
        throw invalid("Total completed jobs must not be negative");
      }
    } else if (mode.isReplicated() && mode.replicas() < 0) {
      throw invalid("Number of replicas must be non-negative");
    }
    if (mode.isJob() && (spec.updateConfig().isPresent() || spec.rollbackConfig().isPresent())) {
      throw invalid("Jobs may not have an update config");
    }
  }

  /// @param spec to be stored, of any kind
  static void size(String what, Object spec, int max) {
    var json = ModelJson.bytes(spec);
    length(what, json, max);
    texts(what, json);
  }

  private static void length(String what, byte[] json, int max) {
    if (json.length > max) {
      throw invalid(
          "the %s spec has %d bytes, at most %d are kept".formatted(what, json.length, max));
    }
  }

  private static void texts(String what, byte[] json) {
    if (ModelJson.longestText(json) > Limits.TEXT_BYTES_MAX) {
      throw invalid(
          "a text in the %s spec is longer than %d bytes".formatted(what, Limits.TEXT_BYTES_MAX));
    }
  }

  private static void few(String what, int count) {
    if (count > Limits.ENTRIES_MAX) {
      throw invalid("%d %s, at most %d are possible".formatted(count, what, Limits.ENTRIES_MAX));
    }
  }

  private static void container(ContainerSpec container) {
    var image = container.image();
    if (image.isEmpty()) {
      throw invalid("ContainerSpec: image reference must be provided");
    }
    if (image.length() > IMAGE_LENGTH_MAX || !IMAGE.matcher(image).matches()) {
      throw invalid(
          "ContainerSpec: \"%s\" is not a valid repository/tag".formatted(Limits.shortened(image)));
    }
    few("mounts", container.mounts().size());
    few("environment variables", container.env().size());
    for (var variable : container.env()) {
      if (variable.getBytes(UTF_8).length > Limits.ENV_BYTES_MAX) {
        throw invalid(
            "ContainerSpec: environment variable %s is longer than %d bytes"
                .formatted(
                    Limits.shortened(variable.replaceFirst("(?s)=.*", "")), Limits.ENV_BYTES_MAX));
      }
    }
    few("labels", container.labels().size());
    var targets = new TreeSet<String>();
    for (var mount : container.mounts()) {
      // Only the node knows what a template makes.
      if (!mount.target().startsWith("/") && !mount.target().startsWith("{{")) {
        throw invalid(
            "ContainerSpec: invalid mount target, must be an absolute path: "
                + Limits.shortened(mount.target()));
      }
      try {
        TmpfsOptions.listed(mount.tmpfsOptions()).forEach(TmpfsOptions::check);
      } catch (IllegalArgumentException e) {
        throw invalid("ContainerSpec: " + e.getMessage());
      }
      if (!targets.add(mount.target())) {
        throw invalid("ContainerSpec: duplicate mount point: " + mount.target());
      }
    }
    container.capabilityAdd().forEach(ServiceSpecCheck::capability);
    container.capabilityDrop().forEach(ServiceSpecCheck::capability);
    container.healthcheck().ifPresent(ServiceSpecCheck::health);
    var hooks = container.hooks().stream().flatMap(ContainerHooks::all).toList();
    few("hooks", hooks.size());
    if (hooks.stream().anyMatch(hook -> hook.command().isEmpty())) {
      throw invalid("ContainerSpec: each hook in SkepHooks needs a Command");
    }
    ContainerOption.problem(container.options())
        .ifPresent(problem -> {
          throw invalid("ContainerSpec: " + problem);
        });
    few("secrets and configs", container.files().size());
    for (var file : container.files()) {
      if (!targets.add(file.path())) {
        throw invalid("ContainerSpec: duplicate mount point: " + file.path());
      }
    }
  }

  private static void capability(String given) {
    var shown = Limits.shortened(given);
    var name = shown.toUpperCase(Locale.ROOT).replaceFirst("^CAP_", "");
    if (!CAPABILITIES.contains(name)) {
      var meant = ClosestWord.of(name, CAPABILITIES).map("; did you mean %s?"::formatted);
      throw invalid("ContainerSpec: unknown capability " + shown + meant.orElse(""));
    }
  }

  private static void health(HealthConfig health) {
    notTiny("Interval", health.interval());
    notTiny("Timeout", health.timeout());
    notTiny("StartPeriod", health.startPeriod());
    notTiny("StartInterval", health.startInterval());
    if (health.retries() < 0) {
      throw invalid("ContainerSpec: Retries in HealthConfig cannot be negative");
    }
  }

  private static void notTiny(String what, Optional<Duration> duration) {
    if (duration.filter(d -> !d.isZero() && d.compareTo(HEALTH_PERIOD_MIN) < 0).isPresent()) {
      throw invalid("ContainerSpec: %s in HealthConfig cannot be less than 1ms".formatted(what));
    }
  }

  private static void task(TaskSpec task) {
    var options = task.containerSpec().options();
    var limits = task.resources().limits();
    if (task.resources().swapBytes().isPresent() && limits.memoryBytes() == 0) {
      throw invalid("a limit of swap needs a limit of memory");
    }
    boolean hasQuota = options.get("CpuPeriod").isTrue() || options.get("CpuQuota").isTrue();
    if (hasQuota && limits.nanoCpus() > 0) {
      throw invalid("a limit of CPUs and CpuPeriod or CpuQuota exclude each other");
    }
    limits(limits);
    limits(task.resources().reservations());
    generic(task.resources().reservations().generic());
    notNegative("restart-delay", task.restartPolicy().delay());
    notNegative("restart-window", task.restartPolicy().window());
    few("constraints", task.placement().constraints().size());
    for (var constraint : task.placement().constraints()) {
      if (Constraint.parse(constraint).isEmpty()) {
        throw invalid("constraint expected one operator from ==, !=");
      }
    }
  }

  private static void limits(ResourceLimits limits) {
    if (limits.nanoCpus() != 0 && limits.nanoCpus() < CPU_MIN_NANOS) {
      throw invalid(
          "invalid cpu value %s: Must be at least 0.001".formatted(limits.nanoCpus() / 1e9));
    }
    if (limits.memoryBytes() != 0 && limits.memoryBytes() < MEMORY_MIN_BYTES) {
      throw invalid(
          "invalid memory value %d: Must be at least 4MiB".formatted(limits.memoryBytes()));
    }
  }

  private static void generic(List<GenericResource> wanted) {
    var seen = new TreeSet<String>();
    for (var each : wanted) {
      if (each.resource().isEmpty()
          || each.amount().filter(some -> some.value() <= 0).isPresent()) {
        throw invalid("generic resource %s: needs a name and an amount above 0".formatted(each));
      }
      if (!seen.add(each.piece().isPresent() ? each.toString() : each.resource())) {
        throw invalid("generic resource %s is reserved twice".formatted(each));
      }
    }
  }

  private static void update(String what, UpdateConfig config) {
    notNegative(what + "-delay", config.delay());
    notNegative(what + "-monitor", config.monitor());
    if (config.maxFailureRatio() < 0 || config.maxFailureRatio() > 1) {
      throw invalid(
          "TaskSpec: %s-maxfailureratio cannot be less than 0 or bigger than 1".formatted(what));
    }
  }

  private static void notNegative(String what, Optional<Duration> duration) {
    if (duration.filter(Duration::isNegative).isPresent()) {
      throw invalid("TaskSpec: " + what + " cannot be negative");
    }
  }
}
