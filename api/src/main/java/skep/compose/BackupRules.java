package skep.compose;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.compose.ComposeNode.Mapping;
import skep.spec.ProjectBackup;

/// Turns the project's backup settings into labels of its services.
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
    try {
      ProjectBackup.of(labels).orElseThrow().options().plan();
    } catch (IllegalArgumentException e) {
      project.faults().fault(place, "", e);
    }
    return ComposeProject.eachService(
        file,
        (_, service) -> {
          var deploy = service.mapping("deploy").orElse(new Mapping(new LinkedHashMap<>(), place));
          var all = new LinkedHashMap<>(deploy.fields("labels"));
          labels.forEach((label, value) -> all.put(label, ComposeNode.text(value, place)));
          return service.with("deploy", deploy.with("labels", new Mapping(all, place)));
        });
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
    var excluded =
        settings.items(ProjectBackup.EXCLUDE).stream().map(item -> excluded(file, item)).toList();
    if (!excluded.isEmpty()) {
      labels.put(ProjectBackup.LABEL_PREFIX + ProjectBackup.EXCLUDE, String.join("\n", excluded));
    }
    return labels;
  }

  /// One of {@link ProjectBackup#namesOf}.
  private String excluded(Mapping file, ComposeNode item) {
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
      return UpRules.anonymousVolume(service, parts[1]);
    }
    project
        .faults()
        .fault(
            item.place(),
            ProjectBackup.KEY + "." + ProjectBackup.EXCLUDE,
            "'%s' is not a key under volumes, a path such as ./cache, or SERVICE:/PATH"
                .formatted(text));
    return text;
  }

  private String scoped(Mapping file, String kind, String key) {
    return StackSpecs.scoped(project.location().name(), file, kind, key);
  }
}
