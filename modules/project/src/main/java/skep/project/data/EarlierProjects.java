package skep.project.data;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.compose.ComposeApp;
import skep.model.ServiceSpec;
import skep.project.data.VolumeCensus.FormerMount;
import skep.spec.ProjectVolume;

/// Finds the projects whose data a new project would mount if it had their name. Pure.
record EarlierProjects(
    VolumeCensus swarm, ComposeApp app, SortedMap<String, ServiceSpec> services) {
  /// @return their mounts, by project
  SortedMap<String, List<DataMount>> find() {
    var found = new TreeMap<String, List<DataMount>>();
    for (var former : swarm.formerMounts()) {
      services.forEach((service, spec) -> {
        var key = service.substring(app.name().length());
        var old = former.mount();
        if (old.service().endsWith(key)) {
          var project = old.service().substring(0, old.service().length() - key.length());
          if (isCandidate(project, former) && matches(project, old, service, spec)) {
            found.merge(project, List.of(old), EarlierProjects::both);
          }
        }
      });
    }
    return found;
  }

  /// The mounts at a path that the new project mounts too, under whatever names, by project.
  SortedMap<String, List<DataMount>> atSamePaths() {
    var targets =
        services.values().stream()
            .flatMap(spec -> spec.taskTemplate().containerSpec().mounts().stream())
            .map(mount -> new DataMount("", mount.target(), "", "", "").target())
            .toList();
    var found = new TreeMap<String, List<DataMount>>();
    for (var former : swarm.formerMounts()) {
      if (isCandidate(former.project(), former) && targets.contains(former.mount().target())) {
        found.merge(former.project(), List.of(former.mount()), EarlierProjects::both);
      }
    }
    return found;
  }

  /// Whether the new project has each service that had data, and with the same image where the
  /// mounts match.
  boolean isAlike(String project, List<DataMount> matching) {

    return swarm.formerMounts().stream()
            .filter(former -> former.project().equals(project))
            .map(former -> renamed(project, former.mount().service()))
            .allMatch(service -> services.containsKey(service) || app.omitted().contains(service))
        && matching.stream().allMatch(old -> mayHaveImageOf(old, renamed(project, old.service())));
  }

  private String renamed(String project, String service) {
    return service.startsWith(project) ? app.name() + service.substring(project.length()) : service;
  }

  /// The name of a built image follows that of its project.
  private boolean mayHaveImageOf(DataMount old, String service) {
    var spec = services.get(service);
    var image =
        spec == null ? "" : DataMount.repository(spec.taskTemplate().containerSpec().image());
    return old.image().isEmpty() || old.image().equals(image) || app.builds().containsKey(service);
  }

  private static List<DataMount> both(List<DataMount> first, List<DataMount> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private boolean isCandidate(String project, FormerMount former) {
    return !project.isEmpty()
        && former.isOf(project)
        && !swarm.isMountedOutside(project, former.mount())
        && swarm.dataOf(former.mount()).stream()
            .noneMatch(volume -> VolumeHistory.of(volume).origin().equals(VolumeHistory.EXPLICIT));
  }

  private boolean matches(String project, DataMount old, String service, ServiceSpec spec) {
    var names =
        swarm.dataOf(old).stream()
            .map(volume -> VolumeHistory.of(volume).keptAs().split("=", 2)[0])
            .map(alias -> alias.isEmpty() ? old.source() : alias)
            .filter(source -> source.startsWith(project + "_"))
            .map(source -> app.name() + source.substring(project.length()))
            .toList();
    for (var mount : spec.taskTemplate().containerSpec().mounts()) {
      var target = new DataMount(service, mount.target(), "", "", "").target();
      if (old.mayBeAt(target)) {
        var source = mount.source();
        boolean isSame =
            mount.type().equals("bind")
                ? !source.startsWith("/") && names.stream().anyMatch(name -> holds(name, source))
                : names.contains(source);
        if (isSame || old.isAt(target)) {
          return isSame;
        }
      }
    }
    // The volumes that an image declares are not known before it is built or pulled.
    return !names.isEmpty()
        && old.withSource(names.getFirst()).isAnonymous()
        && mayHaveImageOf(old, service);
  }

  /// Whether the volume with this name stands for the relative path, or a directory above it.
  private boolean holds(String name, String path) {
    var inProject = path.replaceFirst("^\\./", "") + "/";
    return ProjectVolume.parse(app.name(), name)
        .filter(volume -> volume.path().isEmpty() || inProject.startsWith(volume.path() + "/"))
        .isPresent();
  }
}
