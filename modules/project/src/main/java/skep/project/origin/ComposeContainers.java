package skep.project.origin;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.StackSpecs;
import skep.core.orchestrator.ContainerLabels;
import skep.spec.DataMounts;
import skep.text.Value;

/// The containers that Docker Compose has made for a project, and how skep takes their place. Pure.
///
/// @param containers as the Engine lists them
/// @param tasks skep's own containers of the project that have not exited
record ComposeContainers(String project, List<Value> containers, List<Value> tasks) {
  /// Containers inherit the project's label from an image that Compose has built, but not the hash.
  static ComposeContainers of(String project, Value listed) {
    return new ComposeContainers(
        project,
        listed.items().stream()
            .filter(each -> label(each, "config-hash").isPresent())
            .filter(each -> !isTask(each))
            .sorted(Comparator.comparing(ComposeContainers::name))
            .toList(),
        listed.items().stream()
            .filter(it -> isTask(it) && !it.get("State").text().equals("exited"))
            .toList());
  }

  /// @param volumes the names of the Engine's volumes, which are read only if they matter
  /// @throws UserError with the commands that remove the containers and keep their data
  void requireNone(Supplier<List<String>> volumes) {
    if (containers.isEmpty()) {
      return;
    }
    throw new UserError(
        Exit.CONFLICT,
        "Docker Compose has made containers of project %s on this host: %s"
            .formatted(project, joined(containers, ComposeContainers::name, ", ")),
        advice(volumes) + "; nothing was changed");
  }

  private String advice(Supplier<List<String>> volumes) {
    var all = anonymousVolumes();
    var existing = all.isEmpty() ? List.<String>of() : volumes.get();
    var twice = all.stream().filter(it -> existing.contains(it.own())).toList();
    var once = all.stream().filter(it -> !twice.contains(it)).toList();
    var copies = joined(once, AnonymousVolume::copy, "");
    var note =
        once.isEmpty()
            ? ""
            : " as root, which also copies the anonymous volumes at "
                + joined(once, AnonymousVolume::place, ", ");
    if (twice.isEmpty()) {
      return "to let skep take the project over with its volumes and directories, run `%s`%s"
          .formatted(command(List.of(), copies), note);
    }
    var writers = tasks.stream().filter(task -> twice.stream().anyMatch(it -> it.isIn(task)));
    return """
    two versions of the data exist, and you have to choose one:
      %s
    To go on with skep's data, run `%s`%s. Compose's volumes remain. Do not choose this after an interrupted first copy, which leaves skep's data incomplete.
    To take Compose's data, run `%s` as root. That sets skep's data aside in %s.
    Then repeat this command\
    """
        .formatted(
            joined(twice, AnonymousVolume::versions, "\n  "),
            command(List.of(), copies),
            note,
            command(writers.toList(), copies + joined(twice, it -> it.replace(existing), "")),
            joined(twice, it -> "the volume " + it.aside(existing), ", "))
        .replace("\n", "\n       ");
  }

  /// The removal comes last, because a task that waits for it starts then.
  private String command(List<Value> alsoStopped, String copies) {
    var names = joined(containers, ComposeContainers::name, " ");
    return "docker stop %s%s%s && docker rm %s"
        .formatted(names, joined(alsoStopped, it -> " " + name(it), ""), copies, names);
  }

  private List<AnonymousVolume> anonymousVolumes() {
    var found = new ArrayList<AnonymousVolume>();
    for (var container : containers) {
      for (var mount : container.get("Mounts").items()) {
        var volume = mount.get("Name").text();
        var target = mount.get("Destination").text();
        if (volume.matches("[0-9a-f]{64}") && !label(container, "oneoff").text().equals("True")) {
          var place = name(container) + ":" + target;
          found.add(new AnonymousVolume(place, volume, volumeOf(container, target)));
        }
      }
    }
    return found;
  }

  /// Its copies run on the host, because an image may have no `cp`. Their `rmdir` keeps a command
  /// that is typed twice from mixing data.
  ///
  /// @param own the volume that skep mounts in its place
  private record AnonymousVolume(String place, String name, String own) {
    private static final String SCRIPT =
        " && sh -uc '%s' $(docker volume inspect -f '{{.Mountpoint}}' %s $(docker volume create %s))";

    String copy() {
      return SCRIPT.formatted("rmdir $1 && cp -a $0 $1", name, own);
    }

    /// skep's data moves only when the copy is complete. Its volume stays, with skep's marker.
    String replace(List<String> existing) {
      var script = "rm -rf $1.new && cp -a $0 $1.new && rmdir $2 && mv $1 $2 && mv $1.new $1";
      return SCRIPT.formatted(script, name + " " + own, aside(existing));
    }

    String aside(List<String> existing) {
      var names = Stream.iterate(1, it -> it + 1).map(it -> own + "-aside-" + it);
      return names.filter(it -> !existing.contains(it)).findFirst().orElseThrow();
    }

    String versions() {
      return "%s is in Compose's volume %s and in skep's volume %s".formatted(place, name, own);
    }

    boolean isIn(Value task) {
      return task.get("Mounts").items().stream().anyMatch(it -> it.get("Name").text().equals(own));
    }
  }

  private static <T> String joined(List<T> items, Function<T, String> text, String separator) {
    return String.join(separator, items.stream().map(text).toList());
  }

  private static boolean isTask(Value container) {
    return container.get("Labels").get("com.docker.swarm.task.id").isPresent();
  }

  /// The volume that skep mounts there. Labels may hold any text, and root runs the command.
  private String volumeOf(Value container, String target) {
    var service = StackSpecs.serviceName(project, label(container, "service").text());
    return DataMounts.anonymousVolume(service, target)
        .replace("{{.Task.Slot}}", label(container, "container-number").text())
        .replaceAll("[^\\w.-]", "");
  }

  private static Value label(Value container, String name) {
    return container.get("Labels").get(ContainerLabels.PREFIX + name);
  }

  /// The Engine also lists the container's name in each link to it, as `/web/db`.
  private static String name(Value container) {
    var names = container.get("Names").texts().stream().filter(it -> it.lastIndexOf('/') == 0);
    return names.findFirst().map(it -> it.substring(1)).orElse(container.get("Id").text());
  }
}
