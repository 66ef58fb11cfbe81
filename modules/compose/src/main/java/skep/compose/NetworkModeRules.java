package skep.compose;

import static skep.compose.ComposeProject.eachService;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import skep.compose.ComposeNode.Mapping;
import skep.model.JobSchedule;
import skep.model.RouteLabels;
import skep.spec.SharedNetwork;

/// Checks `network_mode: service:x` and rewrites it as a {@link SharedNetwork}. Used for one
/// project.
final class NetworkModeRules {
  private static final String KEY = "network_mode";
  private static final String PREFIX = "service:";

  /// Settings of a network namespace. Docker refuses them for a container that joins another's.
  private static final List<String> OF_OWNER =
      List.of("ports", "expose", "networks", "links", "hostname", "dns", "extra_hosts");

  private final ComposeProject project;
  private final ComposeFaults faults;
  private final Map<String, ComposeNode> services;

  NetworkModeRules(ComposeProject project) {
    this.project = project;
    this.faults = project.faults();
    this.services = project.tree().fields("services");
  }

  /// The service whose network this one uses.
  private static Optional<String> owner(ComposeNode service) {
    var mode = service.text(KEY);
    return mode.startsWith(PREFIX)
        ? Optional.of(mode.substring(PREFIX.length()))
        : Optional.empty();
  }

  Mapping complete(Mapping file) {
    return eachService(file, this::rewritten);
  }

  private Mapping rewritten(String name, Mapping service) {
    if (service.text(KEY).startsWith("container:")) {
      fault(name, service, KEY, "a task's container has no fixed name; write service:NAME");
      return service.without(KEY);
    }
    var owner = owner(service);
    if (owner.isEmpty()) {
      return service;
    }
    problem(name, service, owner.get()).ifPresent(text -> fault(name, service, KEY, text));
    var changed = withoutRoutes(name, service, owner.get());
    for (var key : OF_OWNER) {
      if (service.isSet(key)) {
        fault(
            name,
            service,
            key,
            "cannot be combined with network_mode: service:%1$s; move it to %1$s"
                .formatted(owner.get()));
      }
      changed = changed.without(key);
    }
    var place = service.place();
    var labels = new LinkedHashMap<>(service.fields("labels"));
    labels.put(
        SharedNetwork.LABEL,
        ComposeNode.text(StackSpecs.serviceName(project.location().name(), owner.get()), place));
    return changed
        .with(KEY, ComposeNode.text("none", place))
        .with("labels", new Mapping(labels, place));
  }

  private Optional<String> problem(String name, Mapping service, String owner) {
    if (deploy(service).text("mode").startsWith("global")) {
      return Optional.of("a global service cannot use the network of %s".formatted(owner));
    }
    var other = services.get(owner);
    if (other == null) {
      var known = new TreeSet<>(services.keySet());
      known.addAll(project.omitted());
      return Optional.of("there is no service " + owner + ComposeProject.meant(owner, known))
          .filter(_ -> !known.contains(owner));
    }
    if (owner(other).isPresent()) {
      return Optional.of(chain(name));
    }
    var deploy = deploy(other);
    var replicas = deploy.has("replicas") ? deploy.text("replicas") : other.text("scale");
    boolean isOneTask =
        List.of("", "0", "1").contains(replicas)
            && List.of("", "replicated").contains(deploy.text("mode"))
            && !ScheduleLabels.of(other).containsKey(JobSchedule.LABEL);
    return isOneTask
        ? Optional.empty()
        : Optional.of(
            "%s must have one replica, and not be global or a job, to share its network"
                .formatted(owner));
  }

  private String chain(String name) {
    var way = new ArrayList<>(List.of(name));
    while (true) {
      var next = Optional.ofNullable(services.get(way.getLast())).flatMap(NetworkModeRules::owner);
      if (next.isEmpty()) {
        return "%1$s has no network of its own; write service:%2$s"
            .formatted(way.get(1), way.getLast());
      }
      boolean isCycle = way.contains(next.get());
      way.add(next.get());
      if (isCycle) {
        return "the services use each other's network: %s; remove the key from one"
            .formatted(String.join(", ", way));
      }
    }
  }

  /// The labels stay on the container, where a project's own proxy reads them.
  private Mapping withoutRoutes(String name, Mapping service, String owner) {
    var deploy = service.mapping("deploy");
    var labels = new LinkedHashMap<>(deploy(service).fields("labels"));
    if (deploy.isEmpty() || !labels.keySet().removeIf(RouteLabels::isAboutRoutes)) {
      return service;
    }
    faults.warn(
        service.get("labels").orElse(service).place(),
        "services." + name + ".labels",
        "skep makes no routes to a service in the network of %1$s; put their labels on %1$s"
            .formatted(owner));
    return service.with(
        "deploy", deploy.get().with("labels", new Mapping(labels, service.place())));
  }

  private static ComposeNode deploy(ComposeNode service) {
    return service.get("deploy").orElse(ComposeNode.text("", service.place()));
  }

  private void fault(String name, ComposeNode service, String key, String message) {
    faults.fault(service.get(key).orElse(service).place(), "services." + name + "." + key, message);
  }
}
