package skep.compose;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.text.Value;

/// Everything that a reading of a project depended on, so that any machine can repeat it with other
/// stored variables. It has the Compose files and the variables that services need. It lacks those
/// that only builds need, and the content of secrets, configs and mounts. Immutable.
public final class ProjectInputs {
  private static final Predicate<String> OF_BUILD =
      Pattern.compile("services\\.(?:(?!\\.(?:labels|environment)\\.).)+?\\.build(?:\\..*)?")
          .asMatchPredicate();

  /// Variables that choose files and services, or that paths depend on.
  private static final List<String> SETTINGS =
      List.of(
          "COMPOSE_ENV_FILES",
          "COMPOSE_FILE",
          "COMPOSE_PATH_SEPARATOR",
          "COMPOSE_PROFILES",
          "HOME");

  private final Value document;

  /// @param document of [#toValue]
  public ProjectInputs(Value document) {
    this.document = document;
  }

  static ProjectInputs of(ComposeProject project, VariableUses uses, boolean withDependencies) {
    var options = project.options();
    var source = options.source();
    var log = project.log();
    var needed = uses.ofDeployment();
    needed.addAll(log.withParts(SETTINGS));
    // Services that are left out are still read, and may require variables.
    log.under("")
        .forEach((field, names) -> {
          if (!OF_BUILD.test(field) && !field.matches("secrets\\..*\\.environment")) {
            needed.addAll(names);
          }
        });
    return new ProjectInputs(
        Value.noFields()
            .with("ComposeFiles", Value.ofTexts(source.composeFiles()))
            .with("WorkingDirectory", source.directory())
            .with("Directory", options.directory())
            .with("EnvFiles", Value.ofTexts(options.envFiles()))
            .with("Profiles", Value.ofTexts(source.profiles()))
            .with("Services", Value.ofTexts(options.services()))
            .with("Dependencies", withDependencies)
            .with("Environment", only(needed, source.environment()))
            .with("Stored", only(needed, project.location().stored()))
            .with("Kept", project.location().kept().only(key -> needed.contains(key)).toValue())
            .with("Files", files(project, needed))
            .with("Unstorable", Value.ofTexts(unstorable(project))));
  }

  private static Value files(ComposeProject project, Set<String> needed) {
    var whole = new TreeSet<>(project.sourceFiles().documents());
    project
        .log()
        .serviceFiles
        .forEach((service, paths) -> {
          if (project.tree().fields("services").containsKey(service)) {
            whole.addAll(paths);
          }
        });
    var files = new TreeMap<String, String>();
    project
        .sourceFiles()
        .contents()
        .forEach((path, bytes) ->
            files.put(
                path, new String(whole.contains(path) ? bytes : only(needed, bytes), ISO_8859_1)));
    // Store a missing env file as an empty one. Stored variables have replaced it, and the inputs
    // must stay readable after the last of those is removed.
    project.log().envFiles.forEach(path -> files.putIfAbsent(path, ""));
    return fields(files);
  }

  /// The files of secrets and configs that `up` sends as project files.
  private static List<String> unstorable(ComposeProject project) {
    var files = new UpFiles(project);
    return List.of("secrets", "configs").stream()
        .flatMap(kind ->
            project.complete().fields(kind).values().stream()
                .filter(object -> !files.fits(kind, object)))
        .map(object -> object.text("file"))
        .toList();
  }

  private static byte[] only(Set<String> names, byte[] envFile) {
    return EnvFile.statements(envFile).stream()
        .filter(line -> names.contains(line.name()))
        .map(line -> line.text() + "\n")
        .collect(Collectors.joining())
        .getBytes(UTF_8);
  }

  private static Value only(Set<String> names, Map<String, String> values) {
    var kept = new TreeMap<>(values);
    kept.keySet().retainAll(names);
    return fields(kept);
  }

  private static Value fields(Map<String, String> texts) {
    var fields = new TreeMap<String, Value>();
    texts.forEach((name, text) -> fields.put(name, Value.of(text)));
    return new Value.Fields(fields);
  }

  private SortedMap<String, String> texts(String field) {
    var texts = new TreeMap<String, String>();
    document.get(field).fields().forEach((name, value) -> texts.put(name, value.text()));
    return texts;
  }

  /// Holds passwords.
  public Value toValue() {
    return document;
  }

  /// The stored variables that the project was read with, as far as it needs them.
  public SortedMap<String, String> stored() {
    return texts("Stored");
  }

  public KeptValues kept() {
    return KeptValues.of(document.get("Kept"));
  }

  /// What the deploying command has noted about the origin of the values; absent if it noted
  /// nothing.
  public Value notes() {
    return document.get("Notes");
  }

  public ProjectInputs withNotes(Value notes) {
    return new ProjectInputs(document.with("Notes", notes));
  }

  /// Whether the environment of the first reading gives the variable its value.
  public boolean isFromEnvironment(String name) {
    return document.get("Environment").get(name).isPresent()
        && !document.get("Winning").texts().contains(name);
  }

  /// The same with other stored variables. These win over the environment and the `--env-file` of
  /// the first reading, for they are the later decision.
  public ProjectInputs with(Map<String, String> set, Collection<String> removed) {
    var stored = stored();
    stored.putAll(set);
    stored.keySet().removeAll(removed);
    var winning = new TreeSet<>(document.get("Winning").texts());
    winning.addAll(set.keySet());
    winning.retainAll(stored.keySet());
    var kept =
        kept()
            .only(key ->
                !set.containsKey(KeptValues.nameOf(key))
                    && !removed.contains(KeptValues.nameOf(key)));
    return new ProjectInputs(
        document
            .with("Kept", kept.toValue())
            .with("Stored", fields(stored))
            .with("Winning", Value.ofTexts(winning)));
  }

  /// Repeats the reading, with no file or variable of this machine. Builds are incomplete, and each
  /// file of a secret or config has the same stand-in for its content.
  ///
  /// @throws ComposeException with everything that is wrong
  public ComposeApp read(String project) throws ComposeException {
    return ComposeApp.of(
        ComposeProject.open(options(project), Dialect.COMPOSE, OF_BUILD.or("name"::equals)),
        document.get("Dependencies").isTrue());
  }

  /// Returns the values that the original reading took from its machine, limited to the variables
  /// that the project needs.
  public SortedMap<String, GivenValue> given(String project) {
    return GivenValue.all(options(project));
  }

  private ProjectOptions options(String project) {
    var stored = stored();
    var environment = texts("Environment");
    var winning = new TreeMap<>(stored);
    winning.keySet().retainAll(document.get("Winning").texts());
    // HOME is also what ~ means.
    winning.remove("HOME");
    environment.putAll(winning);
    var source =
        new Source(
            document.get("ComposeFiles").texts(),
            document.get("WorkingDirectory").text(),
            environment,
            document.get("Profiles").texts(),
            new KeptFiles(texts("Files"), document.get("Unstorable").texts()));
    return new ProjectOptions(
        source,
        project,
        document.get("Directory").text(),
        document.get("EnvFiles").texts(),
        document.get("Services").texts(),
        new SavedVariables(stored, kept()));
  }

  private record SavedVariables(SortedMap<String, String> stored, KeptValues values)
      implements ProjectOptions.StoredVariables {
    @Override
    public SortedMap<String, String> of(String project) {
      return stored;
    }

    @Override
    public KeptValues kept(String project) {
      return values;
    }
  }

  private record KeptFiles(SortedMap<String, String> texts, List<String> unstorable)
      implements ComposeProject.Files {
    @Override
    public Optional<byte[]> read(String path) {
      return Optional.ofNullable(texts.get(path)).map(text -> text.getBytes(ISO_8859_1));
    }

    @Override
    public Optional<byte[]> data(String path) {
      return Optional.of("{}".getBytes(UTF_8));
    }

    @Override
    public OptionalLong size(String path) {
      return OptionalLong.of(unstorable.contains(path) ? 0 : 1);
    }
  }
}
