package skep.compose;

import static skep.compose.ComposeProject.eachService;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import skep.compose.ComposeMounts.VolumesFrom;
import skep.compose.ComposeNode.Mapping;
import skep.compose.ComposeNode.Scalar;
import skep.compose.ComposeNode.Sequence;
import skep.model.ClusterInfo;
import skep.model.ComposeLabels;
import skep.model.RouteLabels;
import skep.spec.DataMounts;
import skep.spec.ErrorThreshold;
import skep.spec.StartTimeout;

/// Rewrites a merged file so that the converter of stacks gives it the meaning that it has under
/// Docker Compose. Used for one project.
final class UpRules {
  /// The start of an action that uses no field of a task, and so is meant as text.
  private static final Pattern LITERAL_BRACES =
      Pattern.compile("\\{\\{(?![^{}]{0,200}?(?<![\\w.])\\.(?:Service|Node|Task)\\.)");

  private static final Pattern TRAEFIK_PORT =
      Pattern.compile("(?i)traefik\\.(?:http\\.services\\..+\\.server\\.)?port");
  private static final Pattern TRAEFIK_RULE =
      Pattern.compile("(?i)traefik\\.(?:http\\.routers\\..+|frontend)\\.rule");

  private final String project;
  private final ComposeFaults faults;
  private final Map<String, ComposeNode> volumes;
  private final SortedMap<String, String> openPorts = new TreeMap<>();
  private final Set<VolumesFrom> volumesFrom = new LinkedHashSet<>();

  UpRules(ComposeProject project) {
    this.project = project.location().name();
    this.faults = project.faults();
    this.volumes = new LinkedHashMap<>(project.tree().fields("volumes"));
  }

  /// The file with everything spelled out that Compose implies and a stack does not.
  Mapping complete(Mapping file) {
    var named = eachService(file, this::withNamedVolumes);
    var all = named.fields("services");
    return eachService(
            named,
            (name, service) -> {
              var changed = withVolumesFrom(name, service, all, new TreeSet<>());
              changed = withImage(name, changed);
              changed = withServiceLabel(name, changed, StartTimeout.LABEL, StartTimeout::problem);
              changed =
                  withServiceLabel(name, changed, ErrorThreshold.LABEL, ErrorThreshold::problem);
              changed =
                  withServiceLabel(
                      name, changed, ComposeLabels.UNHEALTHY, ComposeLabels::unhealthyProblem);
              changed = withServiceLabel(name, changed, ClusterInfo.LABEL, _ -> Optional.empty());
              changed = withRouteLabels(name, withMark(withRestartPolicy(changed)));
              changed = RolloutRules.withLabels(name, changed, faults);
              return withLiteralTexts(withEntrypoint(withoutHostPorts(name, changed)));
            })
        .with("volumes", new Mapping(volumes, file.place()));
  }

  /// Complete after {@link #complete}. A service's items come after those of its sources.
  List<VolumesFrom> volumesFrom() {
    return List.copyOf(volumesFrom);
  }

  /// See [ComposeMounts#openPorts].
  SortedMap<String, String> openPorts() {
    return openPorts;
  }

  /// See [ComposeMounts#guardedPaths].
  static List<String> guardedPaths(Mapping file) {
    return file.fields("services").values().stream()
        .flatMap(service -> service.items("volumes").stream())
        .filter(mount -> mount.text("type").equals("bind"))
        .filter(mount -> mount.toValue().at("bind.create_host_path").text().equals("false"))
        .map(mount -> mount.text("source"))
        .toList();
  }

  /// The file without `build`, and without the secrets and configs that no service mounts: those of
  /// a build stay on the caller's machine.
  static Mapping withoutBuilds(Mapping file) {
    var changed = eachService(file, (_, service) -> service.without("build"));
    for (var kind : List.of("secrets", "configs")) {
      var used = new TreeSet<String>();
      file.fields("services")
          .values()
          .forEach(service -> service.items(kind).forEach(use -> used.add(use.text("source"))));
      if (kind.equals("secrets")) {
        used.addAll(BackupRules.credentials(file));
      }
      var objects = new LinkedHashMap<>(file.fields(kind));
      objects.keySet().retainAll(used);
      changed = changed.with(kind, new Mapping(objects, file.place()));
    }
    return changed;
  }

  /// The name of a build without `image:`.
  static String builtImage(String project, String service) {
    return ProjectLocation.normalized(project + "-" + service.replace('.', '-'));
  }

  Mapping withImage(String name, Mapping service) {
    if (!service.has("build")) {
      return service;
    }
    if (service.text("image").isEmpty()) {
      var image = builtImage(project, name);
      return service.with("image", ComposeNode.text(image, service.place())).without("pull_policy");
    }
    return service.text("pull_policy").equals("always")
        ? service.without("build")
        : service.without("pull_policy");
  }

  /// Compose keeps an anonymous volume when it replaces the container, so it gets a name here, and
  /// with that a home. Each replica has its own.
  private Mapping withNamedVolumes(String name, Mapping service) {
    var mounts = new ArrayList<ComposeNode>();
    for (var mount : service.items("volumes")) {
      for (var option : mount.texts(LongForms.UNKNOWN_OPTIONS)) {
        faults.warn(
            mount.place(),
            "services." + name + ".volumes",
            "the unknown option \"%s\" has no effect; for read-only write ro".formatted(option));
      }
      boolean isVolume = !mount.has("type") || mount.text("type").equals("volume");
      if (isVolume && mount.text("source").isEmpty() && mount instanceof Mapping anonymous) {
        var key = DataMounts.anonymousVolume(name.replace('.', '-'), mount.text("target"));
        volumes.put(key, new Mapping(new LinkedHashMap<>(), mount.place()));
        mounts.add(anonymous.with("source", ComposeNode.text(key, mount.place())));
      } else {
        mounts.add(mount);
      }
    }
    return withMounts(service, mounts);
  }

  private Mapping withVolumesFrom(
      String name, Mapping service, Map<String, ComposeNode> services, Set<String> chain) {
    if (!service.has("volumes_from") || !chain.add(name)) {
      return service;
    }
    var mounts = new LinkedHashMap<String, ComposeNode>();
    for (var from : service.items("volumes_from")) {
      var parts = from.toValue().text().replaceFirst("^service:", "").split(":", -1);
      if (!(services.get(parts[0]) instanceof Mapping other)) {
        faults.fault(
            from.place(),
            "services." + name + ".volumes_from",
            (parts[0].equals("container")
                    ? "a container outside the project may be on another node"
                    : "there is no service " + parts[0])
                + "; mount the same named volume in both");
        continue;
      }
      boolean isReadOnly = parts.length > 1 && parts[1].equals("ro");
      for (var mount : withVolumesFrom(parts[0], other, services, chain).items("volumes")) {
        mounts.put(
            mount.text("target"),
            isReadOnly
                ? ((Mapping) mount).with("read_only", ComposeNode.text("true", from.place()))
                : mount);
      }
      volumesFrom.add(
          new VolumesFrom(
              StackSpecs.serviceName(project, name),
              StackSpecs.serviceName(project, parts[0]),
              isReadOnly));
    }
    chain.remove(name);
    service.items("volumes").forEach(mount -> mounts.put(mount.text("target"), mount));
    return withMounts(service, List.copyOf(mounts.values()));
  }

  private static Mapping withMounts(Mapping service, List<ComposeNode> mounts) {
    return mounts.isEmpty()
        ? service
        : service.with(
            "volumes", new Sequence(mounts, service.get("volumes").orElse(service).place()));
  }

  /// A container without `restart` that exits with 0 is done, as in Compose. One that fails or
  /// loses its node is replaced, unless the file says `no`.
  private static Mapping withRestartPolicy(Mapping service) {
    var deploy = deploy(service);
    var restart = service.text("restart");
    if (deploy.has("restart_policy") || !(restart.isEmpty() || restart.equals("no"))) {
      return service;
    }
    var condition = ComposeNode.text(restart.isEmpty() ? "on-failure" : "none", service.place());
    return service.with(
        "deploy",
        deploy.with("restart_policy", empty(service.place()).with("condition", condition)));
  }

  private static Mapping withMark(Mapping service) {
    var deploy = deploy(service);
    var labels = new LinkedHashMap<>(deploy.fields("labels"));
    labels.putIfAbsent(ComposeLabels.MARK, ComposeNode.text("true", service.place()));
    return service.with("deploy", deploy.with("labels", new Mapping(labels, service.place())));
  }

  /// Makes the label one of the service. On the container, a change would replace the task.
  private Mapping withServiceLabel(
      String name,
      Mapping service,
      String label,
      Function<Map<String, String>, Optional<String>> check) {
    var own = new LinkedHashMap<>(service.fields("labels"));
    var deploy = deploy(service);
    var labels = new LinkedHashMap<>(deploy.fields("labels"));
    var moved = own.remove(label);
    var given = labels.getOrDefault(label, moved);
    if (given == null) {
      return service;
    }
    check
        .apply(Collections.singletonMap(label, given.toValue().text()))
        .ifPresent(problem -> faults.fault(given.place(), "services." + name, problem));
    labels.put(label, given);
    return service
        .with("labels", new Mapping(own, given.place()))
        .with("deploy", deploy.with("labels", new Mapping(labels, given.place())));
  }

  /// Labels of containers make routes too. Traefik's port defaults to the lowest one that the
  /// service exposes, or else is left to the image.
  private Mapping withRouteLabels(String name, Mapping service) {
    var labels = new LinkedHashMap<>(service.fields("labels"));
    labels.keySet().removeIf(label -> !RouteLabels.isAboutRoutes(label));
    if (labels.isEmpty()) {
      return service;
    }
    var deploy = deploy(service);
    labels.putAll(deploy.fields("labels"));
    var rule = labels.keySet().stream().filter(TRAEFIK_RULE.asMatchPredicate()).findFirst();
    var place = service.get("labels").orElse(service).place();
    if (rule.isPresent() && labels.keySet().stream().noneMatch(TRAEFIK_PORT.asMatchPredicate())) {
      var label =
          rule.get().startsWith("traefik.frontend")
              ? "traefik.port"
              : "traefik.http.services.%s.loadbalancer.server.port"
                  .formatted(traefikService(name, labels));
      var exposed = exposedPorts(service);
      if (exposed.isEmpty()) {
        openPorts.put(StackSpecs.serviceName(project, name), label);
      }
      var port = exposed.isEmpty() ? 80 : exposed.getFirst();
      labels.put(label, ComposeNode.text(Integer.toString(port), place));
    }
    return service.with("deploy", deploy.with("labels", new Mapping(labels, place)));
  }

  /// The name of Traefik's service that the labels configure, or else the one that Traefik makes.
  private String traefikService(String name, Map<String, ComposeNode> labels) {
    return labels.keySet().stream()
        .filter(label -> label.startsWith("traefik.http.services."))
        .map(label -> label.split("\\.", -1)[3])
        .findFirst()
        .orElse((name + "-" + project).replaceAll("[._]", "-"));
  }

  private static SortedSet<Integer> exposedPorts(Mapping service) {
    var ports = new TreeSet<Integer>();
    var texts = service.texts("expose");
    service.items("ports").stream()
        .filter(port -> !port.text("protocol").equals("udp"))
        .forEach(port -> texts.add(port.text("target")));
    texts.stream()
        .filter(text -> text.matches("\\d{1,5}(?:-\\d+)?(?:/tcp)?"))
        .forEach(text -> ports.add(Integer.parseInt(text.replaceFirst("\\D.*", ""))));
    return ports;
  }

  private Mapping withoutHostPorts(String name, Mapping service) {
    var ports = service.get("ports");
    if (!service.text("network_mode").equals("host")
        || ports.isEmpty()
        || !service.isSet("ports")) {
      return service;
    }
    faults.warn(
        ports.get().place(),
        "services." + name + ".ports",
        "has no effect: with network_mode host the service listens on its node itself");
    return service.without("ports");
  }

  /// `entrypoint: []` removes the image's. A service can say that only together with a command.
  private static Mapping withEntrypoint(Mapping service) {
    return service.has("entrypoint")
            && service.items("entrypoint").isEmpty()
            && !service.items("command").isEmpty()
        ? service.with("entrypoint", ComposeNode.texts(List.of(""), service.place()))
        : service;
  }

  /// Compose has no templates, so `{{username}}` in a variable is text.
  private static Mapping withLiteralTexts(Mapping service) {
    var environment = service.mapping("environment");
    if (environment.isEmpty()) {
      return service;
    }
    var values = new LinkedHashMap<>(environment.get().fields());
    values.replaceAll((_, node) ->
        node instanceof Scalar(var value, var place) && value.text().contains("{{")
            ? ComposeNode.text(LITERAL_BRACES.matcher(value.text()).replaceAll("{{\"{{\"}}"), place)
            : node);
    return service.with("environment", new Mapping(values, environment.get().place()));
  }

  private static Mapping deploy(Mapping service) {
    return service.mapping("deploy").orElse(empty(service.place()));
  }

  private static Mapping empty(ComposeNode.Place place) {
    return new Mapping(new LinkedHashMap<>(), place);
  }
}
