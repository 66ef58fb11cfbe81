package skep.project.env;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.FilesApi;
import skep.common.PlanContext;
import skep.common.StacksApi;
import skep.compose.ComposeApp;
import skep.compose.KeptValues;
import skep.compose.ProjectInputs;
import skep.compose.ProjectOptions.StoredVariables;
import skep.model.ProjectVariables;
import skep.protocol.ProjectChange;
import skep.protocol.ProjectChange.ServicesSource;
import skep.protocol.model.ProjectSecrets;

/// The stored variables as one command sees them. Those of a project are read once, so all its
/// readings agree. They go only to the Compose loader, never into the command's environment.
public final class SwarmVariables implements StoredVariables {
  private final PlanContext context;
  private final SortedMap<String, ProjectVariables> known = new TreeMap<>();

  /// By project: values from a backup that only this command sees.
  private final SortedMap<String, ProjectSecrets> assumed = new TreeMap<>();

  /// By project: the values that [ValueGuard] has kept, and the deployers whose rights they have.
  private final SortedMap<String, KeptValues> kept = new TreeMap<>();

  private final SortedMap<String, Map<String, String>> keptAuthors = new TreeMap<>();

  public SwarmVariables(PlanContext context) {
    this.context = context;
  }

  @Override
  public SortedMap<String, String> of(String project) {
    var values = new TreeMap<>(assumed(project).variables());
    values.putAll(stored(project).values());
    return values;
  }

  @Override
  public KeptValues kept(String project) {
    return kept.getOrDefault(project, KeptValues.NONE);
  }

  void keep(String project, KeptValues values, Map<String, String> authors) {
    kept.put(project, values);
    keptAuthors.put(project, authors);
  }

  @Override
  public boolean hasFile(String project, String kind, String name) {
    var backedUp = kind.equals("secrets") ? assumed(project).secrets() : assumed(project).configs();
    var own = FilesApi.of(kind).list().filtered(StacksApi.filter(project));
    try {
      return backedUp.stream().anyMatch(file -> file.name().equals(name))
          || context.get(own).stream().anyMatch(it -> it.name().equals(name));
    } catch (ApiException | UnreachableException _) {
      return false; // Do not hide errors in the Compose files if the swarm is unavailable.
    }
  }

  private ProjectSecrets assumed(String project) {
    return assumed.getOrDefault(
        project,
        new ProjectSecrets(
            project,
            List.of(),
            List.of(),
            new TreeMap<>(),
            new TreeMap<>(),
            new TreeMap<>(),
            List.of()));
  }

  /// Lets this command read the project's files with values from a backup.
  public void assume(ProjectSecrets backedUp) {
    assumed.put(backedUp.project(), backedUp);
  }

  /// Drops the values of [#assume]. Call this method once the swarm has stored them.
  public void assumeNothing() {
    assumed.clear();
    forget();
  }

  /// The next reading asks the swarm again.
  public void forget() {
    known.clear();
  }

  /// Whether the swarm still has the variables that this command has read.
  public boolean areCurrent(String project) {
    var old = known.get(project);
    return old == null || old.version().equals(read(project).version());
  }

  /// The deployer who has set a variable that this command has read.
  Optional<String> author(String project, String name) {
    var stored = stored(project);
    var authors = stored.values().containsKey(name) ? stored.authors() : assumed(project).authors();
    return Optional.ofNullable(
        keptAuthors.getOrDefault(project, Map.of()).getOrDefault(name, authors.get(name)));
  }

  /// Returns the variables that the swarm stores, without those assumed from a backup.
  public ProjectVariables stored(String project) {
    return known.computeIfAbsent(project, this::read);
  }

  private ProjectVariables read(String project) {
    return context.get(StacksApi.variables(project));
  }

  /// Says where stored variables and local ones disagree.
  public void explain(ComposeApp app) {
    note(
        "the swarm overrides %s of the env files; see `skep env ls`", app.variables().overridden());
    note("the environment or an --env-file overrides the swarm's %s", app.variables().shadowed());
  }

  private void note(String format, Collection<String> names) {
    if (!names.isEmpty()) {
      context.warn("note: " + format.replace("%s", String.join(", ", names)));
    }
  }

  /// What the leader needs beside the specs of these services: their source, for `skep env set`,
  /// and the version of the variables, so that no change made during the build is undone.
  public ProjectChange deployment(
      String project, ProjectInputs source, Collection<String> services) {
    return change(
        project, List.of(new ServicesSource(List.copyOf(services), SourceCodec.encode(source))));
  }

  /// For a dry run, which is then refused if the variables have changed since they were read.
  public ProjectChange unchanged(String project) {
    return change(project, List.of());
  }

  private ProjectChange change(String project, List<ServicesSource> sources) {
    return new ProjectChange(
        Optional.ofNullable(known.get(project)).map(ProjectVariables::version),
        new TreeMap<>(),
        new TreeMap<>(),
        List.of(),
        sources,
        new TreeMap<>());
  }
}
