package skep.project.data;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.compose.ProjectOptions;
import skep.project.data.DataChoice.DataQuestion;
import skep.project.stack.SpecJson;
import skep.project.stack.Stacks;
import skep.protocol.model.VolumeInfo;

/// Chooses the stack of a project. That is Compose's name for it, unless the project has its data
/// under an earlier name. Used for one run.
public final class ProjectName {
  /// Starts the origin of a project that its files name.
  private static final String IN_FILE = "name-";

  private final PlanContext context;
  private final ProjectOptions options;

  /// The name by the real path of the directory, which earlier versions used.
  private final String physical;

  /// Compose's name, by the path that the shell shows.
  private final String logical;

  private final Optional<Path> directory;
  private String origin;
  private String stack;

  /// The volumes that are to remember that {@link #logical} means {@link #stack}.
  private List<VolumeInfo> claimed = List.of();

  /// @throws ComposeException when there is no project
  public ProjectName(PlanContext context, ProjectOptions options) throws ComposeException {
    this.context = context;
    this.options = options;
    this.physical = ComposeApp.name(options);
    boolean isExplicit =
        !options.name().isEmpty()
            || !options.source().environment().getOrDefault("COMPOSE_PROJECT_NAME", "").isEmpty();
    this.directory =
        isExplicit ? Optional.empty() : ComposeApp.namingDirectory(options).map(Path::of);
    this.logical = directory.flatMap(real -> nameBehindLink(options, real)).orElse(physical);
    this.origin =
        isExplicit ? VolumeHistory.EXPLICIT : directory.map(ProjectName::identity).orElse(IN_FILE);
    this.stack = logical;
  }

  /// The name of the project's stack, without a note if that is an earlier one.
  ///
  /// @throws ComposeException when there is no project
  public static ProjectName find(PlanContext context, ProjectOptions options)
      throws ComposeException {
    var name = new ProjectName(context, options);
    Stacks.checked(name.stack());
    if (options.name().isEmpty()) {
      name.followQuietly(VolumeCensus.read(context));
    }
    return name;
  }

  /// Compose's name for a project that neither a flag nor a variable names.
  ///
  /// @throws ComposeException when there is no project
  public static String inCompose(ProjectOptions options) throws ComposeException {
    var physical = ComposeApp.name(options);
    var source = options.source();
    return source.directory().equals(source.environment().get("PWD"))
        ? physical
        : ComposeApp.namingDirectory(options)
            .flatMap(real -> nameBehindLink(options, Path.of(real)))
            .orElse(physical);
  }

  /// As in Compose, `$PWD` counts if it is the working directory.
  private static Optional<String> nameBehindLink(ProjectOptions options, Path real) {
    var linked = LinkedDirectory.options(options);
    try {
      return linked
              .flatMap(ComposeApp::namingDirectory)
              .filter(found -> LinkedDirectory.isSame(found, real.toString()))
              .isPresent()
          ? Optional.of(ComposeApp.name(linked.orElseThrow()))
          : Optional.empty();
    } catch (ComposeException _) {
      return Optional.empty(); // The link's name is no project name.
    }
  }

  /// Stays the same when the directory is renamed, and differs in a copy. The time of creation
  /// tells it from a later directory with the same inode.
  private static String identity(Path directory) {
    try {
      var attributes = Files.readAttributes(directory, BasicFileAttributes.class);
      return "%08x".formatted((attributes.fileKey() + " " + attributes.creationTime()).hashCode());
    } catch (IOException _) {
      return "";
    }
  }

  /// The stack that the project would be if the caller had not named one.
  String usual() {
    if (!origin.equals(VolumeHistory.EXPLICIT)) {
      return stack;
    }
    var source = options.source();
    var environment = new TreeMap<>(source.environment());
    environment.remove("COMPOSE_PROJECT_NAME");
    var unnamed =
        new Source(
            source.composeFiles(),
            source.directory(),
            environment,
            source.profiles(),
            source.files());
    try {
      return inCompose(ProjectOptions.of(unnamed).withDirectory(options.directory()));
    } catch (ComposeException _) {
      return stack; // The directory's name is no project name.
    }
  }

  String origin() {
    return origin;
  }

  public String stack() {
    return stack;
  }

  /// The options that read the project as its stack.
  public ProjectOptions options() {
    return LinkedDirectory.ifNeeded(options)
        .map(linked -> linked.withName(stack))
        .orElse(stack.equals(physical) ? options : options.withName(stack));
  }

  /// Follows an earlier decision, or the stack that the real directory has.
  ///
  /// @throws UserError if several stacks claim the name
  void follow(VolumeCensus swarm) {
    followQuietly(swarm);
    noteEarlierName();
  }

  /// Says so if the project goes on under an earlier name.
  public void noteEarlierName() {
    if (!stack.equals(logical)) {
      context.warn(
          "note: project %1$s goes on as stack %2$s; `name: %2$s` in the Compose file says so for good"
              .formatted(logical, stack));
    }
  }

  /// The same without a note.
  public void followQuietly(VolumeCensus swarm) {
    if (origin.equals(VolumeHistory.EXPLICIT)) {
      return;
    }
    if (!physical.equals(logical) && exists(swarm, physical)) {
      goOnAs(swarm, physical);
    } else if (!exists(swarm, logical)) {
      var earlier = keptBy(swarm, logical);
      earlier = earlier.isEmpty() ? keptBy(swarm, physical) : earlier;
      if (earlier.size() > 1) {
        throw new UserError(
            Exit.CONFLICT,
            "the stacks %s were both deployed as %s"
                .formatted(String.join(" and ", earlier), logical),
            "choose one with -p, or with name: in the Compose file; nothing was changed");
      }
      earlier.forEach(name -> goOnAs(swarm, name));
    }
  }

  /// The same for readers of the files that need no swarm.
  public void followIfReachable() {
    try {
      if (!origin.equals(VolumeHistory.EXPLICIT)) {
        followQuietly(VolumeCensus.read(context));
      }
    } catch (ApiException | UnreachableException _) {
      // The project has Compose's name.
    }
  }

  private static List<String> keptBy(VolumeCensus swarm, String name) {
    return swarm.volumes().stream()
        .map(VolumeHistory::of)
        .filter(history -> history.keptBy().equals(name) && !history.project().isEmpty())
        .map(VolumeHistory::project)
        .distinct()
        .toList();
  }

  private static boolean exists(VolumeCensus swarm, String project) {
    return !swarm.servicesOf(project).isEmpty() || !dataOf(swarm, project).isEmpty();
  }

  private static List<VolumeInfo> dataOf(VolumeCensus swarm, String project) {
    return swarm.formerMounts().stream()
        .filter(former -> former.isOf(project))
        .filter(former -> !swarm.isMountedOutside(project, former.mount()))
        .flatMap(former -> swarm.dataOf(former.mount()).stream())
        .distinct()
        .toList();
  }

  private void goOnAs(VolumeCensus swarm, String name) {
    stack = name;
    claimed = dataOf(swarm, name);
  }

  /// Asks if the project is new, and looks like an earlier one that has data.
  ///
  /// @throws UserError with exit code 9 unless that is decided
  void askIfRenamed(DataChoice choice, VolumeCensus swarm, ComposeApp app) {
    if (origin.equals(IN_FILE)) {
      origin += identity(Path.of(app.directory()));
    }
    if (origin.equals(VolumeHistory.EXPLICIT)
        || choice.isRestore()
        || exists(swarm, stack)
        || !stack.equals(app.name())) {
      return;
    }
    var projects = new EarlierProjects(swarm, app, SpecJson.read(app.specs()));
    var found = projects.find();
    // A directory may be renamed together with its volumes or services.
    projects
        .atSamePaths()
        .forEach((name, mounts) -> {
          if (!origin.isEmpty()
              && !origin.startsWith(IN_FILE)
              && hasOrigin(swarm, name, origin::equals)) {
            found.put(name, mounts);
          }
        });
    var same = found.keySet().stream().filter(name -> wasHere(swarm, name)).toList();
    // From elsewhere, a name that was chosen means another project.
    found
        .entrySet()
        .removeIf(each ->
            !same.contains(each.getKey())
                && (origin.startsWith(IN_FILE)
                    || hasOrigin(swarm, each.getKey(), old -> old.startsWith(IN_FILE))
                    || !projects.isAlike(each.getKey(), each.getValue())));
    // A stack that runs from elsewhere is another installation, such as staging.
    var earlier =
        same.isEmpty()
            ? found.keySet().stream().filter(name -> swarm.servicesOf(name).isEmpty()).toList()
            : same;
    if (earlier.isEmpty()) {
      if (!found.isEmpty()) {
        context.warn(
            "note: %s is a new stack with its own data; to update %s, use -p"
                .formatted(stack, String.join(" or ", found.keySet())));
      }
      return;
    }
    var question =
        new DataQuestion(
            "project %s is new and would start empty, but its services had data as %s"
                .formatted(
                    stack,
                    earlier.stream()
                        .map(name -> describe(name, found.getOrDefault(name, List.of())))
                        .collect(joining(" or "))),
            "the project goes on as stack %s from now on".formatted(earlier.getFirst()),
            earlier.size() == 1 ? "" : "several projects fit; choose one with -p or name:");
    if (!choice.kept(List.of(question)).isEmpty()) {
      goOnAs(swarm, earlier.getFirst());
    }
  }

  private static String describe(String project, List<DataMount> mounts) {
    var sources = mounts.stream().map(mount -> DataMount.shown(mount.source())).distinct();
    return "project %s (%s)".formatted(project, sources.collect(joining(", ")));
  }

  /// Whether the stack came from this directory, or from an earlier target of its link.
  private boolean wasHere(VolumeCensus swarm, String name) {
    var here = origin.replace(IN_FILE, "");
    // Files in one directory may name several projects, which run side by side.
    boolean isBeside =
        origin.startsWith(IN_FILE)
            && hasOrigin(swarm, name, old -> old.startsWith(IN_FILE))
            && !swarm.servicesOf(name).isEmpty();
    return (!here.isEmpty()
            && !isBeside
            && hasOrigin(swarm, name, old -> old.replace(IN_FILE, "").equals(here)))
        || (!physical.equals(logical)
            && directory.filter(real -> hasSibling(real, name)).isPresent());
  }

  private static boolean hasOrigin(VolumeCensus swarm, String name, Predicate<String> test) {
    return dataOf(swarm, name).stream()
        .anyMatch(volume -> test.test(VolumeHistory.of(volume).origin()));
  }

  private static boolean hasSibling(Path directory, String project) {
    try (var siblings = Files.list(directory.resolve(".."))) {
      return siblings.anyMatch(
          each -> ComposeApp.normalized(String.valueOf(each.getFileName())).equals(project));
    } catch (IOException _) {
      return false;
    }
  }

  /// The labels that make the choice last.
  Stream<LabelChange> labels() {
    return claimed.stream()
        .flatMap(volume ->
            VolumeHistory.update(
                volume, VolumeHistory.PROJECT, stack, VolumeHistory.KEPT_BY, logical)
                .stream());
  }
}
