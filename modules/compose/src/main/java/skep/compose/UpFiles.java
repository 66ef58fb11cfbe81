package skep.compose;

import static skep.compose.ComposeProject.eachService;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.OptionalInt;
import skep.compose.ComposeMounts.FileUse;
import skep.compose.ComposeNode.Mapping;
import skep.compose.ComposeNode.Sequence;

/// Takes the secrets and configs out of a project that Compose accepts and a swarm cannot store,
/// and lists all uses of files. Reads no file. Used for one project.
final class UpFiles {
  private final ComposeProject project;
  private final List<FileUse> uses = new ArrayList<>();

  UpFiles(ComposeProject project) {
    this.project = project;
  }

  /// Complete after {@link #withStorable}.
  List<FileUse> uses() {
    return uses;
  }

  Mapping withStorable(Mapping file) {
    return withStorable(withStorable(file, "secrets"), "configs");
  }

  private Mapping withStorable(Mapping file, String kind) {
    var stored = new LinkedHashMap<>(file.fields(kind));
    stored.values().removeIf(object -> isEmptyText(object) || !fits(kind, object));
    return eachService(
            file,
            (name, service) -> {
              var kept = new ArrayList<ComposeNode>();
              for (var use : service.items(kind)) {
                var object = file.fields(kind).get(use.text("source"));
                boolean isStored = object == null || stored.containsKey(use.text("source"));
                if (isStored) {
                  kept.add(use);
                }
                if (object != null && isFile(object)) {
                  uses.add(use(name, kind, use, object, isStored));
                } else if (!isStored) {
                  var path = "services." + name + "." + kind;
                  var message = " is empty, so the container gets no file, as in Compose";
                  project.faults().warn(use.place(), path, use.text("source") + message);
                }
              }
              return service.has(kind)
                  ? service.with(kind, new Sequence(kept, service.place()))
                  : service;
            })
        .with(kind, new Mapping(stored, file.place()));
  }

  private static boolean isFile(ComposeNode object) {
    return object.has("file")
        && !StackSpecs.isExternal(object)
        && !object.isSet("driver")
        && List.of("content", "environment").stream().noneMatch(object::has);
  }

  private boolean isEmptyText(ComposeNode object) {
    return !StackSpecs.isExternal(object)
        && (object.has("content")
            ? object.text("content").isEmpty()
            : object.has("environment")
                && project
                    .variable(object.text("environment"))
                    .filter(String::isEmpty)
                    .isPresent());
  }

  /// A template has to be stored; what is wrong with it is reported when it is read.
  boolean fits(String kind, ComposeNode object) {
    if (!isFile(object) || object.has("template_driver")) {
      return true;
    }
    var path = object.text("file");
    long size = project.files().size(path).orElse(1);
    int max = kind.equals("secrets") ? StackSpecs.SECRET_BYTES_MAX : StackSpecs.CONFIG_BYTES_MAX;
    return !project.files().isDirectory(path) && size > 0 && size <= max;
  }

  private FileUse use(
      String service, String kind, ComposeNode use, ComposeNode object, boolean isStored) {
    boolean isSecret = kind.equals("secrets");
    var path = "services." + service + "." + kind;
    return new FileUse(
        StackSpecs.serviceName(project.location().name(), service),
        isSecret,
        object.text("file"),
        ComposePaths.resolve(
            isSecret ? "/run/secrets" : "/",
            use.text(use.text("target").isEmpty() ? "source" : "target")),
        id(path, use, "uid"),
        id(path, use, "gid"),
        use.has("mode")
            ? OptionalInt.of((int) StackSpecs.texts(use, "mode").number())
            : OptionalInt.empty(),
        object.has("template_driver"),
        isStored);
  }

  private OptionalInt id(String path, ComposeNode use, String key) {
    var text = use.text(key);
    if (!text.matches("\\d{0,9}")) {
      project.faults().fault(use.place(), path, "%s is a number, not '%s'".formatted(key, text));
    }
    return text.matches("\\d{1,9}") ? OptionalInt.of(Integer.parseInt(text)) : OptionalInt.empty();
  }
}
