package skep.compose;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import skep.compose.ComposeNode.Mapping;
import skep.compose.ComposeNode.Scalar;
import skep.compose.ComposeNode.Sequence;
import skep.model.ImplicitVolumes;

/// Makes the paths in a Compose file absolute.
///
/// @param directory that relative paths start from
/// @param project the project's directory
/// @param home what `~` means
record ComposePaths(String directory, String project, String home, Dialect dialect) {
  private static final Pattern REMOTE =
      Pattern.compile("[a-z][a-z0-9+-]*://|git@|github\\.com/|service:");

  /// `path`, which is relative to `directory` unless it begins with a slash.
  static String resolve(String directory, String path) {
    return path.startsWith("/") ? path : ImplicitVolumes.normalized(directory + "/" + path);
  }

  static String parent(String path) {
    return path.substring(0, Math.max(path.lastIndexOf('/'), 1)).replaceFirst("(?<=.)/$", "");
  }

  /// `file` with all of its paths absolute.
  Mapping absolute(Mapping file) {
    UnaryOperator<String> resolved = this::resolved;
    var changed =
        ComposeProject.eachService(file, (_, service) -> absolutePaths(service, resolved));
    for (var kind : List.of("secrets", "configs")) {
      var objects = new LinkedHashMap<>(changed.fields(kind));
      objects.replaceAll((_, object) -> changed(object, "file", resolved));
      if (!objects.isEmpty()) {
        changed = changed.with(kind, new Mapping(objects, changed.get(kind).orElseThrow().place()));
      }
    }
    for (var page : file.fields(PageFiles.KEY).keySet()) {
      var pages = changed.get(PageFiles.KEY).orElseThrow();
      changed = changed.with(PageFiles.KEY, changed(pages, page, resolved));
    }
    return changed;
  }

  private Mapping absolutePaths(Mapping service, UnaryOperator<String> resolved) {
    var changed = service;
    for (var key : List.of("env_file", "label_file", "volumes")) {
      if (service.get(key).orElse(service) instanceof Sequence(var items, var place)) {
        var absolute =
            items.stream()
                .map(item ->
                    item instanceof Scalar(var path, var at) && !key.equals("volumes")
                        ? ComposeNode.text(resolved.apply(path.text()), at)
                        : key.equals("volumes")
                            ? bind(item, resolved)
                            : changed(item, "path", resolved))
                .toList();
        changed = changed.with(key, new Sequence(absolute, place));
      }
    }
    if (service.get("security_opt").orElse(service) instanceof Sequence(var items, var place)) {
      var absolute = items.stream().map(item -> profile(item, resolved)).toList();
      changed = changed.with("security_opt", new Sequence(absolute, place));
    }
    var build = service.mapping("build");
    if (dialect == Dialect.COMPOSE && build.isPresent()) {
      changed = changed.with("build", build(build.get()));
    }
    return changed;
  }

  /// `seccomp:./profile.json`.
  private static ComposeNode profile(ComposeNode option, UnaryOperator<String> resolved) {
    var text = option.toValue().text();
    return text.matches("seccomp[:=]\\..*")
        ? ComposeNode.text("seccomp=" + resolved.apply(text.substring(8)), option.place())
        : option;
  }

  private ComposeNode bind(ComposeNode volume, UnaryOperator<String> resolved) {
    if (!volume.text("type").equals("bind")) {
      return volume;
    }
    // Under `up` a relative path means files of the project, and an absolute one those of a node.
    boolean staysRelative = dialect == Dialect.COMPOSE && !volume.text("source").matches("[/~].*");
    return changed(
        volume, "source", staysRelative ? path -> inProject(resolved.apply(path)) : resolved);
  }

  /// Makes an absolute path relative to the project, as `a` or `../a`, so that it is the same in
  /// each checkout. A path outside the project's parent directory stays absolute.
  static String portable(String project, String path) {
    var relative = new ComposePaths(project, project, "", Dialect.COMPOSE).inProject(path);
    return relative.startsWith("../../") ? path : relative.replaceFirst("^\\./", "");
  }

  /// An absolute path as `.`, `./a` or `../a`.
  private String inProject(String path) {
    var up = new StringBuilder();
    var base = project;
    while (!base.equals("/") && !(path + "/").startsWith(base + "/")) {
      base = parent(base);
      up.append("../");
    }
    var rest = path.substring(base.length()).replaceFirst("^/", "");
    return ((up.isEmpty() ? "./" : up) + rest).replaceFirst("/$", "");
  }

  private String resolved(String path) {
    return path.startsWith("~") ? home + path.substring(1) : resolve(directory, path);
  }

  /// Contexts that are URLs or name an image or a service stay as they are.
  private Mapping build(Mapping build) {
    UnaryOperator<String> context =
        path -> REMOTE.matcher(path).lookingAt() ? path : resolved(path);
    var changed = (Mapping) changed(build, "context", context);
    var more = build.mapping("additional_contexts");
    if (more.isEmpty()) {
      return changed;
    }
    ComposeNode contexts = more.get();
    for (var name : more.get().fields().keySet()) {
      contexts = changed(contexts, name, context);
    }
    return changed.with("additional_contexts", contexts);
  }

  private static ComposeNode changed(ComposeNode node, String key, UnaryOperator<String> change) {
    return node instanceof Mapping mapping && mapping.has(key)
        ? mapping.with(
            key,
            ComposeNode.text(
                change.apply(mapping.text(key)), mapping.get(key).orElseThrow().place()))
        : node;
  }
}
