package skep.project.files;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.compose.ComposeMounts.VolumesFrom;
import skep.project.stack.SpecJson;
import skep.project.stack.SpecJson.MountJson;
import skep.protocol.tree.Utf8Paths;
import skep.text.Value;

/// Gives a service with `volumes_from` the volumes of the other image's `VOLUME`s. Pure. Used for
/// one run.
final class InheritedVolumes {
  private static final String SLOT = "{{.Task.Slot}}";

  private final SwarmFacts facts;
  private final FilePlan plan;
  private final Map<String, ServiceMounts> services = new TreeMap<>();

  /// Each service's mounts for `VOLUME`s, its own and inherited ones, by target.
  private final Map<String, SortedMap<Path, MountJson>> mounts = new TreeMap<>();

  /// @param own the mounts for the `VOLUME`s of each service's image
  InheritedVolumes(
      SwarmFacts facts,
      FilePlan plan,
      List<ServiceMounts> services,
      Map<String, SortedMap<Path, MountJson>> own) {
    this.facts = facts;
    this.plan = plan;
    services.forEach(service -> this.services.put(service.name(), service));
    own.forEach((name, byTarget) -> mounts.put(name, new TreeMap<>(byTarget)));
  }

  /// @param all a service's items come after those of its sources
  void add(List<VolumesFrom> all) {
    for (var from : all) {
      var service = services.computeIfAbsent(from.service(), this::asDeployed);
      new TreeMap<>(mountsOf(from.source()))
          .forEach((target, mount) -> inherit(service, from, target, mount));
    }
  }

  /// Stands in for a service in the middle of a chain that this run leaves out.
  private ServiceMounts asDeployed(String name) {
    var service = new ServiceMounts(name, SpecJson.withImage(Value.noFields(), ""));
    mountsOf(name).values().forEach(service::put);
    return service;
  }

  private SortedMap<Path, MountJson> mountsOf(String service) {
    return mounts.computeIfAbsent(service, this::deployed);
  }

  /// For a service that this run leaves out.
  private SortedMap<Path, MountJson> deployed(String service) {
    var found = new TreeMap<Path, MountJson>();
    for (var mount : facts.mountsOf(service)) {
      var target = Utf8Paths.of(mount.target());
      var own = ImageVolumeMounts.mount(facts.stack(), service, target);
      if (facts.mounts(mount, own.source())) {
        found.put(target, own);
      }
    }
    return found;
  }

  private void inherit(ServiceMounts service, VolumesFrom from, Path target, MountJson mount) {
    if (service.targets().contains(target) && !mountsOf(service.name()).containsKey(target)) {
      return; // The Compose file mounts something else there.
    }
    // As in Compose, all replicas get the first one's volume. A global service has one on each
    // node.
    boolean isGlobal =
        Optional.ofNullable(services.get(from.source()))
            .filter(ServiceMounts::isGlobal)
            .isPresent();
    var name = mount.source().replace(SLOT, isGlobal ? SLOT : "1");
    if (isGlobal && !service.isGlobal()) {
      plan.warnings.add(
          "%s does not get %s from %s, which has one on each node; make both global"
              .formatted(service.name(), target, from.source()));
      return;
    }
    var own = ImageVolumeMounts.mount(facts.stack(), service.name(), target).source();
    var first = own.replace(SLOT, "1");
    if (mountsOf(service.name()).containsKey(target)
        && !facts.isMounted(service.name(), name)
        && (facts.isMounted(service.name(), own) || facts.volume(first).isPresent())) {
      plan.warnings.add(
          ("%s keeps its own data in %s, and does not see that of %s; to share it, run `skep down`,"
                  + " save what you need, and run `skep volume rm %s`")
              .formatted(service.name(), target, from.source(), first));
      return;
    }
    // Only the image that declares the volume fills it.
    var inherited = mount.withSource(name).withoutCopy();
    if (from.isReadOnly()) {
      inherited = inherited.readOnly();
    }
    service.correct(inherited);
    mountsOf(service.name()).put(target, inherited);
  }
}
