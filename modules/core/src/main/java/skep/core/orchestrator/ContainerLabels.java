package skep.core.orchestrator;

import static java.util.stream.Collectors.joining;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.core.orchestrator.TaskOrders.OriginFiles;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.ServiceRules;
import skep.model.StackOrigin;
import skep.model.Task;

/// The labels that Docker Compose gives containers. No spec has them, so they make no task
/// outdated. `config-hash` is never among them: Docker Compose ignores containers without it, and
/// skep tells Compose's containers by it.
public final class ContainerLabels {
  public static final String PREFIX = "com.docker.compose.";
  public static final String PROJECT = PREFIX + "project";
  public static final String SERVICE = PREFIX + "service";
  public static final String ONE_OFF = PREFIX + "oneoff";

  /// Only containers that run in place have this label.
  public static final String DIRECTORY = PROJECT + ".working_dir";

  /// Of a job of `compose run`: its stack, and the name of the service that it is like.
  public static final String RUN_STACK = ComposeLabels.MARK + ".run.stack";

  public static final String RUN_SERVICE = ComposeLabels.MARK + ".run.service";

  private ContainerLabels() {}

  /// `task`, which has the labels of its service, with its [#files] as its only order.
  public static Task applied(Task task, Optional<StackOrigin> origin) {
    return OrdersCodec.write(task, TaskOrders.NONE.withFiles(files(task, origin)));
  }

  /// What only the stack's origin tells about a task that has the labels of its service.
  public static Optional<OriginFiles> files(Task task, Optional<StackOrigin> origin) {
    return task.rules().bindsDirectory()
        ? origin.map(
            it -> new OriginFiles(configFiles(it), absolute(it, it.selection().envFiles())))
        : Optional.empty();
  }

  /// Separated by commas. Empty unless the stack runs in place, because no node has the files.
  public static String configFiles(StackOrigin origin) {
    return absolute(origin, origin.selection().files());
  }

  private static String absolute(StackOrigin origin, List<String> paths) {
    return origin.inPlace().stream()
        .flatMap(site -> paths.stream().map(path -> resolve(site.directory(), path)))
        .collect(joining(","));
  }

  private static String resolve(String directory, String path) {
    var parts = new ArrayDeque<String>();
    for (var part : (directory + "/" + path).split("/", -1)) {
      if (part.equals("..")) {
        parts.pollLast();
      } else if (!part.isEmpty()) {
        parts.addLast(part);
      }
    }
    return path.equals("-") ? path : "/" + String.join("/", parts);
  }

  /// The labels of the task's spec, and Compose's if the task is of a project.
  ///
  /// @param task as its node gets it
  public static SortedMap<String, String> of(Task task) {
    var service = task.serviceLabels();
    boolean isOneOff = service.containsKey(RUN_STACK);
    var project = service.get(isOneOff ? RUN_STACK : ClusterObject.STACK_LABEL);
    var labels = new TreeMap<String, String>();
    if (project != null && task.rules().hasComposeLabels()) {
      var name = isOneOff ? service.getOrDefault(RUN_SERVICE, "") : task.serviceName();
      labels.put(PROJECT, project);
      labels.put(SERVICE, name.replaceFirst("^" + Pattern.quote(project + "_"), ""));
      labels.put(ONE_OFF, isOneOff ? "True" : "False");
      labels.put(PREFIX + "version", ComposeLabels.COMPOSE_VERSION);
      if (!isOneOff) {
        labels.put(PREFIX + "container-number", String.valueOf(Math.max(1, task.number())));
      }
      if (task.rules().bindsDirectory()) {
        labels.put(DIRECTORY, ServiceRules.directory(service).orElse(""));
        var files = OrdersCodec.read(task).files().orElse(new OriginFiles("", ""));
        labels.put(PROJECT + ".config_files", files.configFiles());
        labels.put(PROJECT + ".environment_file", files.envFiles());
      }
      labels.values().removeIf(String::isEmpty);
    }
    labels.putAll(task.spec().containerSpec().labels());
    return labels;
  }
}
