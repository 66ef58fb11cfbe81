package skep.compose;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeFaults.Fault;
import skep.text.Value;

/// The merged files of a project as `skep up` reads them, before they become a stack.
///
/// @param directory of the project, absolute
/// @param chosen the file with the chosen services, or those of the active profiles; dollar signs
///   are escaped
/// @param complete the file with all services
/// @param variables that the files may use
public record ComposeConfig(
    String name,
    String directory,
    Value chosen,
    Value complete,
    SortedMap<String, String> variables,
    List<Fault> warnings) {

  /// @throws ComposeException with everything that is wrong
  public static ComposeConfig read(ProjectOptions options) throws ComposeException {
    var project = ComposeProject.open(options, Dialect.COMPOSE, _ -> false);
    project.faults().check();
    return of(project);
  }

  /// Like [#read], but only the names and kinds of the volumes are reliable. So the rest of the
  /// files may lack the values of variables.
  ///
  /// @throws ComposeException with everything that could change those
  public static ComposeConfig readVolumes(ProjectOptions options) throws ComposeException {
    var project =
        ComposeProject.open(
            options,
            Dialect.COMPOSE,
            path ->
                path.matches(
                    "(?s)(services|networks|secrets|configs|x-skep-backup|x-skep-pages)(\\..*)?"));
    project.faults().check();
    return of(project);
  }

  /// As much as can be read; without files, a project without services.
  public static ComposeConfig readLeniently(ProjectOptions options) {
    return of(ComposeProject.open(options, Dialect.COMPOSE, _ -> false));
  }

  /// Like [#read], but variables and `env_file` stay as they are written.
  ///
  /// @throws ComposeException with everything that is wrong in values without variables
  public static ComposeConfig readUninterpolated(ProjectOptions options) throws ComposeException {
    var project = ComposeProject.open(options, Dialect.COMPOSE, path -> !path.isEmpty());
    project.faults().check();
    var faults = new ComposeFaults();
    faults.keepsVariables = true;
    var home = options.source().environment().getOrDefault("HOME", "~");
    var location = project.location();
    var all =
        new ComposeLoader(new SourceFiles(options.source(), faults), location, home, faults).load();
    faults.check();
    var chosen = new LinkedHashMap<>(all.toValue().get("services").fields());
    chosen.keySet().removeAll(project.omitted());
    return new ComposeConfig(
        location.name(),
        location.directory(),
        all.toValue().with("services", new Value.Fields(chosen)),
        all.toValue(),
        location.variables().values(),
        faults.warnings());
  }

  private static ComposeConfig of(ComposeProject project) {
    var location = project.location();
    return new ComposeConfig(
        location.name(),
        location.directory(),
        project.toValue(),
        project.complete().toValue(),
        location.variables().values(),
        project.warnings());
  }

  /// The variables of a file in the format of `.env`.
  ///
  /// @param file its name, for messages
  /// @throws ComposeException with the lines that are wrong
  public SortedMap<String, String> envFile(String file, byte[] bytes) throws ComposeException {
    var faults = new ComposeFaults();
    var known = new Variables(variables, Dialect.COMPOSE, name);
    var values = EnvFile.read(file, bytes, known, new TreeMap<>(), faults);
    faults.check();
    return values;
  }

  /// The name in the swarm of a key under `volumes`, `networks`, `secrets` or `configs`.
  public String objectName(String kind, String key) {
    var object = complete.get(kind).get(key);
    if (object.get("name").isTrue()) {
      return object.get("name").text();
    }
    return object.get("external").isTrue() ? key : name + "_" + key;
  }

  /// The image of a service, as the files name it or as its build does.
  public String image(String service) {
    var image = complete.get("services").get(service).get("image").text();
    return image.isEmpty() ? UpRules.builtImage(name, service) : image;
  }

  @Override
  public String toString() {
    return name;
  }
}
