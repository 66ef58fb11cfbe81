package skep.compose;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.compose.ComposeNode.Mapping;
import skep.model.ClusterInfo;
import skep.model.StandbyPolicy;
import skep.model.Volume;
import skep.spec.BackupOptions;
import skep.spec.DataMounts;
import skep.spec.ProjectBackup;

/// Turns the project's backup settings into labels of its services and volumes.
record BackupRules(ComposeProject project) {
  /// The secrets that the settings name, which no service needs to mount.
  static List<String> credentials(Mapping file) {
    return file.fields(ProjectBackup.KEY).entrySet().stream()
        .filter(option -> option.getKey().endsWith("-secret"))
        .map(option -> option.getValue().toValue().text())
        .toList();
  }

  Mapping complete(Mapping file) {
    var settings = file.get(ProjectBackup.KEY);
    if (settings.isEmpty()) {
      return file;
    }
    var place = settings.get().place();
    var labels = labels(file, settings.get());
    var commands = commands(file, settings.get());
    if (List.copyOf(file.fields(ProjectBackup.KEY).keySet())
        .equals(List.of(ProjectBackup.EXCLUDE))) {
      var excluded = String.join("\n", ProjectBackup.exclusions(labels));
      var own = new TreeMap<String, String>();
      own.put(ProjectBackup.NO_BACKUP_LABEL, excluded);
      return ComposeProject.eachService(
          file, (_, service) -> labelled(service, own, settings.get()));
    }
    try {
      ProjectBackup.of(labels).orElseThrow().options().plan();
      commands.forEach((name, own) ->
          ProjectBackup.of(withCommands(labels, name, own)).orElseThrow().options().plan());
    } catch (IllegalArgumentException e) {
      project.faults().fault(place, "", e);
    }
    return ComposeProject.eachService(
        withStandby(file, settings.get(), labels),
        (name, service) -> {
          var own =
              Optional.ofNullable(commands.get(name))
                  .map(given -> withCommands(labels, name, given))
                  .orElse(labels);
          return labelled(service, own, settings.get());
        });
  }

  private static Mapping labelled(
      Mapping service, Map<String, String> labels, ComposeNode settings) {
    var place = settings.place();
    var deploy = service.mapping("deploy").orElse(new Mapping(new LinkedHashMap<>(), place));
    var all = new LinkedHashMap<>(deploy.fields("labels"));
    labels.forEach((label, value) -> all.put(label, ComposeNode.text(value, place)));
    return service.with("deploy", deploy.with("labels", new Mapping(all, place)));
  }

  /// Gives the label to each volume that is the project's own, holds data and has not decided. The
  /// members of a cluster are each other's copies.
  private Mapping withStandby(Mapping file, ComposeNode settings, Map<String, String> labels) {
    var interval = settings.text(ProjectBackup.STANDBY);
    if (interval.isEmpty()) {
      return file;
    }
    var place = settings.get(ProjectBackup.STANDBY).orElseThrow().place();
    var label = StandbyPolicy.INTERVAL_LABEL;
    var key = ProjectBackup.KEY + "." + ProjectBackup.STANDBY;
    StandbyPolicy.fault(label, interval)
        .ifPresent(fault -> project.faults().fault(place, "", fault.replace(label, key)));
    var excluded = ProjectBackup.of(labels).orElseThrow().excluded();
    var ofMembers =
        file.fields("services").values().stream()
            .filter(service ->
                Stream.concat(Stream.of(service), service.mapping("deploy").stream())
                    .anyMatch(part -> part.fields("labels").containsKey(ClusterInfo.LABEL)))
            .flatMap(service -> service.items("volumes").stream())
            .map(mount -> mount.text("source"))
            .toList();
    var volumes = new LinkedHashMap<>(file.fields("volumes"));
    volumes.replaceAll((name, volume) -> {
      var own = new LinkedHashMap<>(volume.fields("labels"));
      if (StackSpecs.isExternal(volume)
          || ofMembers.contains(name)
          || volume
              .mapping("labels")
              .filter(it -> it.text(Volume.SCRATCH_LABEL).equalsIgnoreCase("true"))
              .isPresent()
          || excluded.contains(scoped(file, "volumes", name))) {
        return volume;
      }
      own.putIfAbsent(label, ComposeNode.text(interval, place));
      return new Mapping(new LinkedHashMap<>(volume.asFields()), volume.place())
          .with("labels", new Mapping(own, place));
    });
    return file.with("volumes", new Mapping(volumes, file.place()));
  }

  /// Returns the [ProjectBackup#OF_RELEASE] settings of each service that has any, by service.
  private Map<String, Map<String, String>> commands(Mapping file, ComposeNode settings) {
    var checks = new TreeMap<String, String>();
    if (settings.mapping(ProjectBackup.VERIFY_COMMAND).isEmpty()) {
      var command = settings.text(ProjectBackup.VERIFY_COMMAND);
      file.fields("services").keySet().forEach(name -> checks.put(name, command));
    }
    byService(settings, ProjectBackup.VERIFY_COMMAND)
        .forEach((name, command) -> checks.put(name, command.toValue().text()));
    checks.values().removeIf(String::isEmpty);
    var commands = new TreeMap<String, Map<String, String>>();
    byService(settings, ProjectBackup.DUMP)
        .forEach((name, dump) -> commands.put(name, dump(file, name, dump)));
    for (var check : checks.entrySet()) {
      var own = commands.computeIfAbsent(check.getKey(), _ -> new TreeMap<>());
      own.put(ProjectBackup.VERIFY_COMMAND, check.getValue());
    }
    return commands;
  }

  private Map<String, ComposeNode> byService(ComposeNode settings, String key) {
    for (var entry : settings.fields(key).entrySet()) {
      if (!project.complete().fields("services").containsKey(entry.getKey())) {
        fault(entry.getValue(), key, "'%s' is not a key under services".formatted(entry.getKey()));
      }
    }
    return settings.fields(key);
  }

  private Map<String, String> dump(Mapping file, String service, ComposeNode dump) {
    var key = ProjectBackup.DUMP + "." + service;
    var own = new TreeMap<String, String>();
    if (Stream.of("volume", "command", "load").anyMatch(name -> dump.text(name).isBlank())) {
      fault(dump, key, "a dump needs the keys volume, command and load");
      return own;
    }
    own.put(ProjectBackup.DUMP, dataName(file, dump.get("volume").orElseThrow(), key + ".volume"));
    own.put("command", dump.text("command"));
    own.put("load-command", dump.text("load"));
    return own;
  }

  /// Adds the commands and the service's name to the labels. The commands must run in this
  /// service's image, even if other services mount its volumes.
  private SortedMap<String, String> withCommands(
      SortedMap<String, String> labels, String service, Map<String, String> commands) {
    var own = new TreeMap<>(labels);
    commands.forEach((name, value) -> own.put(ProjectBackup.LABEL_PREFIX + name, value));
    own.put(
        ProjectBackup.LABEL_PREFIX + "service",
        StackSpecs.serviceName(project.location().name(), service));
    return own;
  }

  private SortedMap<String, String> labels(Mapping file, ComposeNode settings) {
    var labels = new TreeMap<String, String>();
    for (var name : ProjectBackup.NAMES) {
      var value = settings.text(name);
      boolean isOfFile = name.endsWith("-secret") && file.fields("secrets").containsKey(value);
      // A variable that is not set leaves an option out.
      if (!value.isEmpty() || name.equals("repo")) {
        labels.put(
            ProjectBackup.LABEL_PREFIX + name, isOfFile ? scoped(file, "secrets", value) : value);
      }
    }
    for (var key : List.of(ProjectBackup.EXCLUDE, BackupOptions.LIVE)) {
      var names = settings.items(key).stream().map(item -> dataName(file, item, key)).toList();
      if (!names.isEmpty()) {
        labels.put(ProjectBackup.LABEL_PREFIX + key, String.join("\n", names));
      }
    }
    return labels;
  }

  /// One of {@link ProjectBackup#namesOf}.
  private String dataName(Mapping file, ComposeNode item, String key) {
    var text = item.toValue().text();
    if (file.fields("volumes").containsKey(text)) {
      return scoped(file, "volumes", text);
    }
    if (text.startsWith(".") || text.startsWith("/")) {
      return text.replaceFirst("(?<=.)/+$", "");
    }
    var parts = text.split(":", 2);
    if (parts.length == 2 && project.complete().fields("services").containsKey(parts[0])) {
      var service = StackSpecs.serviceName(project.location().name(), parts[0]);
      return DataMounts.anonymousVolume(service, parts[1]);
    }
    var kinds = "a key under volumes, a path such as ./cache, or SERVICE:/PATH";
    fault(item, key, "'%s' is not %s".formatted(text, kinds));
    return text;
  }

  private void fault(ComposeNode node, String key, String text) {
    project.faults().fault(node.place(), ProjectBackup.KEY + "." + key, text);
  }

  private String scoped(Mapping file, String kind, String key) {
    return StackSpecs.scoped(project.location().name(), file, kind, key);
  }
}
