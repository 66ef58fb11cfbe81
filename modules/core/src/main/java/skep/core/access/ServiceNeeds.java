package skep.core.access;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.Limits;
import skep.model.Network;
import skep.model.PortConfig;
import skep.model.PushedImage;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StackOrigin;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileVersion;
import skep.model.StoredFile.Secret;
import skep.model.StoredFile.SecretReference;
import skep.model.TaskSpec.NetworkTarget;
import skep.spec.SharedNetwork;

/// What a spec needs beyond a deployer's grants.
record ServiceNeeds(Holdings held, ServiceSpec spec) {
  /// Labels by which skep and other programs tell a container's project.
  private static final List<String> STACK_LABELS =
      List.of(
          ClusterObject.STACK_LABEL,
          ComposeLabels.MARK + ".run.stack",
          "com.docker.compose.project");

  /// Depends on no other service's privileges, since these decide the {@link #claims}.
  List<Need> privileges() {
    var needs = new ArrayList<>(SpecFields.privileges(spec));
    held.before
        .object(StackOrigin.KIND, Owners.stackOf(spec))
        .flatMap(StackOrigin::inPlace)
        .ifPresent(
            site -> needs.add(Need.privilege("a project that runs in place on " + site.node())));
    Holdings.labelSets(spec)
        .flatMap(labels -> labels.keySet().stream())
        .filter(label ->
            List.of(LabelKind.RESERVED, LabelKind.VOLUME_HISTORY).contains(LabelKind.of(label)))
        .forEach(label -> needs.add(Need.privilege("label " + Limits.shortened(label))));
    needs.addAll(new MountNeeds(held, spec).privileges());
    Stream.concat(foreign(), sharedNetwork())
        .filter(need -> need.kind() == Need.NeedKind.PRIVILEGE)
        .forEach(needs::add);
    return needs;
  }

  /// A container in the network of another service has that service's networks.
  private Stream<Need> sharedNetwork() {
    return SharedNetwork.owner(spec.taskTemplate().containerSpec()).stream()
        .flatMap(
            name -> held.after.service(held.after.serviceIds().getOrDefault(name, "")).stream())
        .flatMap(owner ->
            held.has(Owners.stackOf(owner.spec()))
                ? owner.spec().taskTemplate().networks().stream()
                    .flatMap(use -> network(use).stream())
                : Stream.of(
                    Need.foreign(
                        "the network of service " + owner.name(), Owners.stackOf(owner.spec()))));
  }

  /// The needs that are no privileges.
  List<Need> claims() {
    var container = spec.taskTemplate().containerSpec();
    var needs = new ArrayList<Need>();
    foreign().filter(need -> need.kind() != Need.NeedKind.PRIVILEGE).forEach(needs::add);
    container.files().stream()
        .filter(use -> held.isShared(use.name()) && stacksOf(use).allMatch(held::has))
        .forEach(use -> needs.add(Need.inherited(shown(use) + ", which others or backups use")));
    image(container.image()).ifPresent(needs::add);
    Optional.ofNullable(spec.labels().get(ComposeLabels.MARK + ".pulled"))
        .flatMap(this::image)
        .ifPresent(needs::add);
    spec.endpointSpec().ports().forEach(port -> needs.addAll(port(port)));
    spec.taskTemplate()
        .logDriver()
        .filter(driver -> !List.of("json-file", "local", "none").contains(driver.name()))
        .filter(driver -> !driver.name().isEmpty() || !isRotation(driver.options()))
        .ifPresent(driver -> needs.add(Need.inherited("LogDriver " + driver.name()).with(driver)));
    SharedNetwork.owner(container)
        .filter(owner -> !isOwnService(owner))
        .ifPresent(owner -> needs.add(Need.inherited("the network of service " + owner)));
    Holdings.labelSets(spec).forEach(labels -> labels(labels, needs));
    needs.addAll(new MountNeeds(held, spec).claims());
    needs.addAll(new RouteNeeds(held, spec).claims());
    return needs;
  }

  private static boolean isRotation(SortedMap<String, String> options) {
    return List.of("max-size", "max-file", "compress").containsAll(options.keySet());
  }

  private boolean isOwnService(String name) {
    return held.find(Service.KIND, name)
        .filter(service -> held.before.service(service.id()).isPresent())
        .map(held::mayChange)
        .orElseGet(() -> held.namesake(name, "_").isPresent());
  }

  /// Networks, secrets and configs outside the user's stacks.
  private Stream<Need> foreign() {
    return Stream.concat(
        spec.taskTemplate().networks().stream().flatMap(use -> network(use).stream()),
        spec.taskTemplate().containerSpec().files().stream()
            .flatMap(use ->
                stacksOf(use)
                    .filter(stack -> !held.has(stack))
                    .map(stack -> Need.foreign(shown(use), stack))));
  }

  private Optional<Need> network(NetworkTarget use) {
    if (use.isPredefined()) {
      return Optional.of(Need.privilege("network host")).filter(_ -> use.target().equals("host"));
    }
    return held.find(Network.KIND, use.target())
        .filter(it -> !held.has(it.stack()) && !held.user.grants().hasNetwork(it.name()))
        .map(it ->
            Need.foreign("network " + it.name(), it.stack()).grantedBy("--network", it.name()));
  }

  /// Of the file, and of the earlier data that the reference names. A removed file keeps its data
  /// for rollbacks.
  private Stream<String> stacksOf(FileReference use) {
    var reference = use.id().isEmpty() ? use.name() : use.id();
    Optional<? extends ClusterObject> file =
        use instanceof SecretReference
            ? held.find(Secret.KIND, reference)
            : held.find(Config.KIND, reference);
    return Stream.concat(
            file.stream().map(ClusterObject::stack),
            held.find(FileVersion.KIND, use.dataId()).stream()
                .map(it -> it.spec().labels().getOrDefault(ClusterObject.STACK_LABEL, "")))
        .distinct();
  }

  private static String shown(FileReference use) {
    return (use instanceof SecretReference ? "secret " : "config ") + use.name();
  }

  Optional<Need> image(String image) {
    var repository = Owners.repository(image);
    var id = PushedImage.idIn(image);
    var names = new ImageNames(held.before, Owners.stackOf(spec));
    var pushed =
        id.isPresent()
            ? held.before.object(PushedImage.KIND, id.get())
            : names.findShared(image, false);
    // Nodes keep pushed images under skep.local.
    if (id.isPresent() || pushed.isPresent() || repository.startsWith("skep.local/")) {
      return pushed.filter(held::hasImage).isPresent()
          ? Optional.empty()
          : Optional.of(
              Need.inherited("image %s, which somebody else has pushed".formatted(repository))
                  .with(image));
    }
    return Optional.of(Need.inherited("image " + repository).grantedBy("--image", repository))
        .filter(_ -> !held.user.grants().hasImage(image));
  }

  /// A port without a number gets a free one. Each address is a need of its own, so that an
  /// inherited port may lose an address family but cannot gain one.
  private List<Need> port(PortConfig port) {
    // No grant covers the port of a stopped service, which needs it for its next start.
    for (var owner : held.before.services().values()) {
      if (!owner.name().equals(spec.name())
          && owner.freedPorts().stream().anyMatch(port::overlaps)) {
        var what = "port %s, which belongs to service %s".formatted(port.published(), owner.name());
        return List.of(Need.inherited(what).with(port.hostIps()));
      }
    }
    if (port.publishedPort() == 0
        || held.user.grants().hasPort(port.publishedPort(), port.protocol())) {
      return List.of();
    }
    var need =
        Need.inherited("port " + port.published())
            .grantedBy("--port", port.published().replace("/tcp", ""));
    var addresses =
        port.hostIps().isEmpty()
            ? List.of(PortConfig.ANY_IPV4, PortConfig.ANY_IPV6)
            : port.hostIps();
    return addresses.stream().map(need::with).toList();
  }

  private void labels(SortedMap<String, String> labels, List<Need> needs) {
    for (var label : STACK_LABELS) {
      if (labels.containsKey(label) && !held.has(labels.getOrDefault(label, ""))) {
        needs.add(Need.inherited("label %s=%s".formatted(label, labels.get(label))));
      }
    }
    // Taken as a whole, so that no part is dropped or mixed with that of another plan.
    var backup = new TreeMap<>(labels);
    backup.keySet().removeIf(label -> LabelKind.of(label) != LabelKind.BACKUP);
    var command = backup.remove(ComposeLabels.MARK + ".backup.verify-command");
    if (command != null) {
      needs.add(Need.inherited("backup setting verify-command").with(command).fixed());
    }
    if (!backup.isEmpty()) {
      var prefix = backup.firstKey().replaceFirst("(?s)(?<=backup\\.).*", "*");
      needs.add(Need.inherited("backup settings (%s)".formatted(prefix)).with(backup));
    }
  }
}
