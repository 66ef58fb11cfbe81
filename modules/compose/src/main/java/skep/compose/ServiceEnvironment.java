package skep.compose;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import skep.compose.ComposeNode.Mapping;

/// Puts the contents of `env_file` and `label_file` into a service.
record ServiceEnvironment(
    SourceFiles files, ProjectLocation location, Dialect dialect, ComposeFaults faults) {

  /// A service of an included file. Compose reads its `env_file` later, with the variables of the
  /// whole project.
  Mapping included(String name, Mapping service, Variables variables) {
    return dialect == Dialect.STACK
        ? complete(name, service, variables)
        : with(service, "environment", own(name, service, variables));
  }

  /// The service with the variables and labels of its files, which give way to its own.
  Mapping complete(String name, Mapping service, Variables variables) {
    var own = own(name, service, variables);
    var environment = fromEnvFiles(name, service, own, variables);
    environment.putAll(own);
    var labels = fromLabelFiles(name, service, variables);
    labels.putAll(service.fields("labels"));
    return with(
        with(service.without("env_file").without("label_file"), "environment", environment),
        "labels",
        labels);
  }

  /// The key `environment`, where a name without a value takes that of the variable.
  private Map<String, ComposeNode> own(String name, Mapping service, Variables variables) {
    var own = new LinkedHashMap<>(service.fields("environment"));
    own.forEach((key, value) -> {
      if (value.isNull()) {
        files.log.add("services." + name + ".environment." + key, key);
      }
    });
    own.replaceAll((key, value) ->
        value.isNull()
            ? variables
                .value(key)
                .map(set -> (ComposeNode) ComposeNode.text(set, value.place()))
                .orElse(value)
            : value);
    return own;
  }

  /// @param own the service's `environment`, which values in the files may refer to
  private Map<String, ComposeNode> fromEnvFiles(
      String serviceName, Mapping service, Map<String, ComposeNode> own, Variables variables) {
    var key = "services." + serviceName + ".env_file";
    var values = new LinkedHashMap<String, ComposeNode>();
    if (!service.has("env_file")) {
      return values;
    }
    var known = variables.over(texts(own));
    for (var file : service.items("env_file")) {
      var path = file instanceof Mapping ? file.text("path") : file.toValue().text();
      var shown = files.shown(path);
      var bytes = files.bytes(path, file.place(), key);
      boolean isDotEnv = path.equals(location.dotEnv());
      var prefix = ComposePaths.portable(location.directory(), path) + ":";
      var scope = isDotEnv ? "" : prefix;
      var stored = KeptValues.inScope(location.stored(), scope);
      var kept = KeptValues.inScope(location.kept().all(), prefix).keySet();
      kept.forEach(
          name -> files.log.add("services." + serviceName + ".environment." + name, prefix + name));
      files.log.serviceFile(serviceName, "environment", path, location.kept().formulas(prefix));
      Consumer<String> uses =
          name -> files.log.add("services." + serviceName + ".environment." + name, scope + name);
      files.log.envFiles.add(path);
      if (isDotEnv) {
        files.log.takingAll.add(serviceName);
      } else {
        stored.keySet().forEach(uses);
      }
      if (bytes.isEmpty()
          && stored.isEmpty()
          && kept.isEmpty()
          && !file.text("required").equals("false")) {
        if (isDotEnv) {
          faults.missingDotEnv();
        }
        faults.fault(file.place(), key, "there is no file " + shown);
      }
      var content = bytes.orElse(new byte[0]);
      boolean isRaw = file.text("format").equals("raw");
      // Only Compose's files can have the long form, and they mean Compose's rules by it.
      var read =
          isRaw
              ? EnvFile.raw(shown, content, variables, faults)
              : dialect == Dialect.STACK && !(file instanceof Mapping)
                  ? EnvFile.forStack(shown, content, variables, faults)
                  : EnvFile.read(shown, content, known, texts(values), faults);
      files.log.serviceFile(serviceName, "environment", path, content);
      VariableLog.withOrigins(read, path, isRaw ? new byte[0] : content)
          .forEach((name, it) -> files.log.lines.put(prefix + name, it));
      read.forEach((name, value) -> {
        files.log.given.putIfAbsent(scope + name, new GivenValue(value, path));
        if (!isDotEnv) {
          uses.accept(name);
        }
        if (!value.equals(stored.getOrDefault(name, value))) {
          files.log.overridden.add(scope + name);
        }
      });
      location.kept().applyTo(read, prefix, known);
      read.putAll(stored);
      read.forEach((name, value) -> values.put(name, ComposeNode.text(value, file.place())));
    }
    return values;
  }

  private Map<String, ComposeNode> fromLabelFiles(
      String serviceName, Mapping service, Variables variables) {
    var key = "services." + serviceName + ".label_file";
    var labels = new LinkedHashMap<String, ComposeNode>();
    for (var file : service.items("label_file")) {
      var path = file.toValue().text();
      var bytes = files.bytes(path, file.place(), key);
      if (bytes.isEmpty()) {
        faults.fault(file.place(), key, "there is no file " + files.shown(path));
      } else {
        files.log.serviceFile(serviceName, "labels", path, bytes.get());
        EnvFile.read(files.shown(path), bytes.get(), variables, texts(labels), faults)
            .forEach((name, value) -> labels.put(name, ComposeNode.text(value, file.place())));
      }
    }
    return labels;
  }

  private static SortedMap<String, String> texts(Map<String, ComposeNode> values) {
    var texts = new TreeMap<String, String>();
    values.forEach((name, value) -> {
      if (!value.isNull()) {
        texts.put(name, value.toValue().text());
      }
    });
    return texts;
  }

  private static Mapping with(Mapping service, String key, Map<String, ComposeNode> fields) {
    return fields.isEmpty()
        ? service.without(key)
        : service.with(
            key,
            new Mapping(fields, service.get(key).map(ComposeNode::place).orElse(service.place())));
  }
}
