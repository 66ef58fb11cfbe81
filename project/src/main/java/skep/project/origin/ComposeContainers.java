package skep.project.origin;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.StackSpecs;
import skep.core.orchestrator.ContainerLabels;
import skep.text.Value;

/// The containers that Docker Compose has made for a project, and how skep takes their place. Pure.
///
/// @param containers as the Engine lists them
record ComposeContainers(String project, List<Value> containers) {
  /// Containers inherit the project's label from an image that Compose has built, but not the hash.
  static ComposeContainers of(String project, Value listed) {
    return new ComposeContainers(
        project,
        listed.items().stream()
            .filter(each -> label(each, "config-hash").isPresent())
            .filter(each -> !each.get("Labels").get("com.docker.swarm.task.id").isPresent())
            .sorted(Comparator.comparing(ComposeContainers::name))
            .toList());
  }

  /// @throws UserError with the command that removes the containers and keeps their data
  void requireNone() {
    if (containers.isEmpty()) {
      return;
    }
    var names = containers.stream().map(ComposeContainers::name).toList();
    var commands = new ArrayList<>(List.of("docker stop " + String.join(" ", names)));
    var copied = new ArrayList<String>();
    for (var container : containers) {
      for (var mount : container.get("Mounts").items()) {
        var volume = mount.get("Name").text();
        var target = mount.get("Destination").text();
        if (volume.matches("[0-9a-f]{64}") && !label(container, "oneoff").text().equals("True")) {
          commands.add(copy(volume, volumeOf(container, target)));
          copied.add(name(container) + ":" + target);
        }
      }
    }
    commands.add("docker rm " + String.join(" ", names));
    var copies =
        " as root, which also copies the anonymous volumes at " + String.join(", ", copied);
    throw new UserError(
        Exit.CONFLICT,
        "Docker Compose has made containers of project %s on this host: %s"
            .formatted(project, String.join(", ", names)),
        "to let skep take the project over with its volumes and directories, run `%s`%s; nothing was changed"
            .formatted(String.join(" && ", commands), copied.isEmpty() ? "" : copies));
  }

  /// The copy runs on the host, because an image may have no `cp`. `rmdir` fails if the new volume
  /// has data, which must not be mixed with the copy.
  private static String copy(String from, String to) {
    return "sh -c 'rmdir $1 && cp -a $0 $1' $(docker volume inspect -f '{{.Mountpoint}}' %s $(docker volume create %s))"
        .formatted(from, to);
  }

  /// The volume that skep mounts there. Labels may hold any text, and root runs the command.
  private String volumeOf(Value container, String target) {
    var service = StackSpecs.serviceName(project, label(container, "service").text());
    return ComposeApp.anonymousVolume(service, target)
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
