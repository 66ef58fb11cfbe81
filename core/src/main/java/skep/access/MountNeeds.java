package skep.access;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.model.ContainerSpec.Mount;
import skep.model.Limits;
import skep.model.ProjectMount;
import skep.model.ServiceSpec;
import skep.model.Volume;
import skep.model.Volume.Storage;
import skep.model.Volume.VolumeSpec;
import skep.spec.DataMounts;
import skep.spec.SelinuxRelabel;

/// The part of {@link ServiceNeeds} about mounts.
record MountNeeds(Holdings held, ServiceSpec spec) {
  private List<Mount> mounts() {
    return spec.taskTemplate().containerSpec().mounts();
  }

  List<Need> privileges() {
    var needs = new ArrayList<Need>();
    for (var mount : mounts()) {
      var shown = Limits.shortened(mount.source());
      if (mount.type().equals("bind") && !isHarmless(mount)) {
        needs.add(Need.privilege("bind mount of " + shown));
      }
      ProjectMount.of(mount)
          .filter(it -> it.isHostDirectory() || !isInside(it.subpath()) || !isPlainVolume(mount))
          .ifPresent(it -> needs.add(Need.privilege("mount of " + Limits.shortened(it.path()))));
      if (reachesHost(DataMounts.spec(mount))) {
        needs.add(Need.privilege("VolumeOptions.DriverConfig of volume " + shown));
      }
      if (DataMounts.isNamedVolume(mount) && hasOtherTemplate(mount)) {
        needs.add(Need.privilege("the template in the name of volume " + shown));
      }
    }
    for (var name : volumes().toList()) {
      var owner = held.owners.ofVolume(name);
      if (!owner.isEmpty() && !held.has(owner)) {
        needs.add(Need.foreign("volume " + name, owner));
      }
      if (held.before.object(Volume.KIND, name).filter(it -> reachesHost(it.spec())).isPresent()) {
        needs.add(Need.privilege("volume %s, which is a directory of the host".formatted(name)));
      }
    }
    return needs;
  }

  /// Project files are named by the hash of their content, which only their stack is shown.
  private boolean isHarmless(Mount bind) {
    var labels = spec.taskTemplate().containerSpec().labels();
    return ProjectMount.shippedTree(bind).isPresent()
        ? isInside(bind.source())
        : AccessRules.TIME_ZONE.contains(bind.source())
            && bind.readOnly()
            && !labels.containsKey(SelinuxRelabel.label(bind.target()));
  }

  private static boolean isInside(String path) {
    return !path.contains("{{") && !("/" + path + "/").contains("/../");
  }

  /// A node creates the volume of project files itself, under the very name of the source.
  private static boolean isPlainVolume(Mount mount) {
    return DataMounts.isNamedVolume(mount) && !mount.source().contains("{{");
  }

  /// The local driver can bind any directory, or mount any disk.
  private static boolean reachesHost(VolumeSpec volume) {
    var kind = new VolumeSpec(volume.driver(), volume.options(), VolumeSpec.NONE.labels());
    return List.of("", "local").contains(volume.driver())
        && !volume.options().isEmpty()
        && (kind.storage() == Storage.LOCAL
            || volume.options().values().stream().anyMatch(it -> it.matches("(.*,)?r?bind(,.*)?")));
  }

  /// Nodes expand templates after the check. The slot of a global service is its node's id.
  private boolean hasOtherTemplate(Mount mount) {
    var source = Owners.source(spec, mount.source());
    return (spec.mode().isReplicated() ? source.replace(Owners.SLOT, "") : source).contains("{{");
  }

  private Stream<String> volumes() {
    return mounts().stream()
        .filter(mount -> DataMounts.isNamedVolume(mount) && !hasOtherTemplate(mount))
        .flatMap(mount -> held.owners.volumes(Owners.source(spec, mount.source())).stream())
        .distinct();
  }

  List<Need> claims() {
    var needs = new ArrayList<Need>();
    for (var mount : mounts()) {
      var volume = DataMounts.spec(mount);
      if (volume.hasDriverConfig() && !reachesHost(volume)) {
        needs.add(
            Need.inherited("VolumeOptions.DriverConfig of the volume at " + mount.target())
                .with(volume.driver() + volume.options()));
      }
    }
    volumes().forEach(name -> volume(held, name).ifPresent(needs::add));
    return needs;
  }

  /// Empty if the volume is the user's alone, or is new and named after one of the user's stacks.
  static Optional<Need> volume(Holdings held, String name) {
    var what = "volume " + Limits.shortened(name);
    if (held.owners.isNew(name)) {
      return Optional.of(Need.inherited(what + ", whose name does not begin with the stack's"))
          .filter(_ -> held.namesake(name, "_").isEmpty());
    }
    var owner = held.owners.ofVolume(name);
    if (owner.isEmpty()) {
      return Optional.of(
          Need.inherited(
              "%s, which belongs to no stack until `skep volume update --label-add %s=%s %s`"
                  .formatted(
                      what, Volume.OWNER_LABEL, held.namesake(name, "_").orElse("STACK"), name)));
    }
    if (!held.has(owner)) {
      return Optional.of(Need.foreign(what, owner));
    }
    return held.owners.users(name).stream()
        .filter(service -> !held.mayChange(service))
        .findFirst()
        .map(service -> Need.inherited(what + ", which service " + service.name() + " mounts"));
  }
}
