package skep.core.access;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.volumes.DriverOptions;
import skep.core.volumes.TypedMount;
import skep.core.volumes.TypedMount.HostBind;
import skep.core.volumes.TypedMount.ImageMount;
import skep.core.volumes.TypedMount.ProjectVolumeMount;
import skep.core.volumes.TypedMount.TmpfsMount;
import skep.core.volumes.TypedMount.TreeBind;
import skep.core.volumes.TypedMount.UnknownMount;
import skep.core.volumes.TypedMount.VolumeMount;
import skep.model.ContainerSpec.Mount;
import skep.model.Limits;
import skep.model.ServiceSpec;
import skep.model.Volume;
import skep.spec.DataMounts;
import skep.spec.SelinuxRelabel;

/// The part of {@link ServiceNeeds} about mounts.
record MountNeeds(Holdings held, ServiceSpec spec) {
  private List<TypedMount> typed() {
    return TypedMount.of(spec.taskTemplate().containerSpec());
  }

  private List<Mount> mounts() {
    return typed().stream().map(TypedMount::mount).toList();
  }

  List<Need> privileges() {
    var needs = new ArrayList<Need>();
    for (var typed : typed()) {
      var mount = typed.mount();
      var shown = Limits.shortened(mount.source());
      hostAccess(typed).map(Need::privilege).ifPresent(needs::add);
      if (DriverOptions.reachHost(DataMounts.spec(mount))) {
        needs.add(Need.privilege("VolumeOptions.DriverConfig of volume " + shown));
      }
      if (DataMounts.isNamedVolume(mount) && hasOtherTemplate(mount)) {
        needs.add(Need.privilege("the template in the name of volume " + shown));
      }
    }
    needs.addAll(held.nestedMounts().needs(spec));
    for (var name : volumes().toList()) {
      var owner = held.owners.ofVolume(name);
      if (!owner.isEmpty() && !held.has(owner)) {
        needs.add(Need.foreign("volume " + name, owner));
      }
      if (DriverOptions.reachHost(held.before, name)) {
        needs.add(Need.privilege("volume %s, which is a directory of the host".formatted(name)));
      }
    }
    return needs;
  }

  /// What a node would open of its host for the mount. Project files are named by the hash of their
  /// content, which only their stack is shown.
  private Optional<String> hostAccess(TypedMount typed) {
    var shown = Limits.shortened(typed.mount().source());
    return switch (typed) {
      case HostBind(var bind) -> unless(isTimeZone(bind), "bind mount of " + shown);
      case TreeBind(_, _, var path) -> unless(isInside(path), "bind mount of " + shown);
      case ProjectVolumeMount(var mount, var project) ->
          unless(
              !project.isHostDirectory() && isInside(project.subpath()) && isPlainVolume(mount),
              "mount of " + Limits.shortened(project.path()));
      case ImageMount _, UnknownMount _ ->
          Optional.of("Mounts.Type " + Limits.shortened(typed.mount().type()));
      case VolumeMount _, TmpfsMount _ -> Optional.empty();
    };
  }

  private static Optional<String> unless(boolean isHarmless, String what) {
    return isHarmless ? Optional.empty() : Optional.of(what);
  }

  private boolean isTimeZone(Mount bind) {
    var labels = spec.taskTemplate().containerSpec().labels();
    return AccessRules.TIME_ZONE.contains(bind.source())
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
      if (volume.hasDriverConfig() && !DriverOptions.reachHost(volume)) {
        needs.add(
            Need.inherited("VolumeOptions.DriverConfig of the volume at " + mount.target())
                .with(volume.driver() + volume.options()));
      }
    }
    volumes().forEach(name -> volume(held, name).ifPresent(needs::add));
    if (!spec.rules().usesProjectFiles() && !spec.mode().isJob()) {
      // The leader may later mount these volumes without a request.
      held.owners
          .reachableByImage(spec.name())
          .forEach(name -> volume(held, name).ifPresent(needs::add));
    }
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
