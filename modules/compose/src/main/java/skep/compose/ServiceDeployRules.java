package skep.compose;

import static skep.compose.StackSpecs.texts;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import skep.compose.StackSpecs.Document;
import skep.model.JobSchedule;
import skep.spec.ServiceParts;
import skep.text.Value;

/// Converts the mode, resources, placement, restart and update rules of one service.
final class ServiceDeployRules {
  private static final Pattern RESTART =
      Pattern.compile("(always|unless-stopped|on-failure|no)(?::(\\d+))?");

  private final ServiceReader reader;
  private final String name;
  private final ComposeNode service;
  private final ComposeNode deploy;

  ServiceDeployRules(ServiceReader reader) {
    this.reader = reader;
    this.name = reader.name();
    this.service = reader.service();
    this.deploy = reader.deploy();
  }

  /// A value that may stand under `deploy` or, as in older files, in the service itself.
  private Value either(ComposeNode under, String key, String older, Function<String, Value> read) {
    var own = reader.read(service, older, read);
    var known = reader.read(under, key, read);
    if (own.isPresent() && known.isPresent() && !own.equals(known)) {
      reader.fault(older, "deploy says %s; leave one out".formatted(under.text(key)));
    }
    return known.isPresent() ? known : own;
  }

  private boolean isScheduled() {
    return ScheduleLabels.of(service).containsKey(JobSchedule.LABEL);
  }

  /// A schedule makes a service a job.
  Value mode() {
    var mode = deploy.text("mode");
    if (isScheduled()) {
      mode = mode.startsWith("global") ? "global-job" : "replicated-job";
    }
    var replicas = either(deploy, "replicas", "scale", text -> Value.of(Long.parseLong(text)));
    if (mode.startsWith("global") && replicas.isPresent()) {
      reader.fault("deploy", "a %s service has no replicas".formatted(mode));
    }
    return switch (mode) {
      case "global" -> Value.noFields().with("Global", Value.noFields());
      case "global-job" -> Value.noFields().with("GlobalJob", Value.noFields());
      case "replicated-job" ->
          Value.noFields()
              .with(
                  "ReplicatedJob",
                  Value.noFields()
                      .with("MaxConcurrent", replicas)
                      .with("TotalCompletions", replicas));
      default -> Value.noFields().with("Replicated", Value.noFields().with("Replicas", replicas));
    };
  }

  Value resources() {
    var resources = deploy.get("resources").orElse(ComposeNode.text("", service.place()));
    var none = ComposeNode.text("", service.place());
    var limits = resources.get("limits").orElse(none);
    var reservations = resources.get("reservations").orElse(none);
    var all = new Document();
    var limited =
        new Document()
            .with("NanoCPUs", either(limits, "cpus", "cpus", ServiceParts::cpus))
            .with("MemoryBytes", either(limits, "memory", "mem_limit", ServiceParts::memory))
            .with(
                "Pids",
                either(limits, "pids", "pids_limit", text -> Value.of(Long.parseLong(text))))
            .value();
    if (resources.has("limits") || limited.isTrue()) {
      all.always("Limits", limited);
    }
    var reserved =
        new Document()
            .with("NanoCPUs", reader.read(reservations, "cpus", ServiceParts::cpus))
            .with(
                "MemoryBytes",
                either(reservations, "memory", "mem_reservation", ServiceParts::memory))
            .with("GenericResources", generic(reservations))
            .value();
    if (resources.has("reservations") || reserved.isTrue()) {
      all.always("Reservations", reserved);
    }
    return all.present("SwapBytes", swap(limited.get("MemoryBytes").number()))
        .present("MemorySwappiness", texts(service, "mem_swappiness"))
        .value();
  }

  /// `memswap_limit` is the limit of memory and swap together; -1 is unlimited swap.
  private Value swap(long memory) {
    if (service.text("memswap_limit").equals("-1")) {
      return Value.of(-1);
    }
    var both = reader.read(service, "memswap_limit", ServiceParts::size);
    if (!both.isTrue()) {
      return Value.nothing();
    }
    if (memory == 0 || both.number() < memory) {
      reader.fault("memswap_limit", "needs a mem_limit that is not higher");
    }
    return Value.of(both.number() - memory);
  }

  private static Value generic(ComposeNode reservations) {
    var resources = new ArrayList<Value>();
    for (var each : reservations.items("generic_resources")) {
      each.get("discrete_resource_spec")
          .ifPresent(spec ->
              resources.add(
                  Value.noFields()
                      .with(
                          "DiscreteResourceSpec",
                          new Document()
                              .with("Kind", spec.text("kind"))
                              .with("Value", texts(spec, "value"))
                              .value())));
    }
    return new Value.Items(resources);
  }

  Value restart() {
    var policy = deploy.get("restart_policy");
    if (policy.isPresent()) {
      var condition = policy.get().text("condition");
      var known =
          new Document().with("Condition", condition.equals("unless-stopped") ? "any" : condition);
      return known
          .present("Delay", reader.nanos(policy.get(), "delay"))
          .present("MaxAttempts", texts(policy.get(), "max_attempts"))
          .present("Window", reader.nanos(policy.get(), "window"))
          .value();
    }
    // As in Compose, a service whose completion others await does not start again.
    boolean isOnce = !service.has("restart") || service.text("restart").equals("no");
    if (isOnce && (reader.project().isAwaited(name) || isScheduled())) {
      return Value.noFields().with("Condition", Value.of("on-failure"));
    }
    if (!service.has("restart")) {
      return Value.nothing();
    }
    var restart = RESTART.matcher(service.text("restart"));
    if (!restart.matches()) {
      reader.fault(
          "restart",
          "'%s' is not always, unless-stopped, on-failure[:N] or no"
              .formatted(service.text("restart")));
      return Value.nothing();
    }
    if (restart.group(1).equals("no")) {
      reader.ignored(
          "restart",
          "a swarm replaces tasks that end; write deploy.restart_policy.condition: none, or use `skep up`");
      return Value.nothing();
    }
    var attempts = Optional.ofNullable(restart.group(2)).filter(text -> !text.matches("0+"));
    return new Document()
        .with("Condition", restart.group(1).equals("on-failure") ? "on-failure" : "any")
        .with(
            "MaxAttempts",
            attempts.map(text -> Value.of(Long.parseLong(text))).orElse(Value.nothing()))
        .value();
  }

  Value placement() {
    var placement = deploy.get("placement").orElse(ComposeNode.text("", service.place()));
    var preferences =
        placement.items("preferences").stream()
            .map(each -> ServiceParts.spread(each.text("spread")))
            .toList();
    var constraints = new ArrayList<>(placement.texts("constraints"));
    constraints.addAll(platform());
    return new Document()
        .with("Constraints", Value.ofTexts(constraints))
        .with("Preferences", new Value.Items(preferences))
        .with("MaxReplicas", texts(placement, "max_replicas_per_node"))
        .value();
  }

  /// `OS[/ARCHITECTURE[/VARIANT]]` as constraints. The field `Platforms` is not the place for it:
  /// that belongs to the image, and every client replaces it with the registry's response.
  private List<String> platform() {
    var parts = service.text("platform").split("/", -1);
    if (parts[0].isEmpty()) {
      return List.of();
    }
    var os = "node.platform.os==" + parts[0];
    if (parts.length == 1) {
      return List.of(os);
    }
    // Engines name their architecture as `uname -m` does.
    var architecture =
        switch (parts[1]) {
          case "amd64" -> "x86_64";
          case "arm64" -> "aarch64";
          case "386" -> "i686";
          case "arm" -> "arm%sl".formatted(parts.length > 2 ? parts[2] : "v7");
          default -> parts[1];
        };
    return List.of(os, "node.platform.arch==" + architecture);
  }

  Value update(String key) {
    var update = deploy.get(key);
    if (update.isEmpty()) {
      return Value.nothing();
    }
    var known = update.get();
    return new Document()
        .always("Parallelism", known.has("parallelism") ? texts(known, "parallelism") : Value.of(1))
        .with("Delay", reader.nanos(known, "delay"))
        .with("FailureAction", known.text("failure_action"))
        .with("Monitor", reader.nanos(known, "monitor"))
        .always(
            "MaxFailureRatio",
            known.has("max_failure_ratio") ? texts(known, "max_failure_ratio") : Value.of(0))
        .always("Order", Value.of(known.text("order")))
        .value();
  }
}
