package skep.project.origin;

import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.common.PlanContext;
import skep.common.StacksApi;
import skep.common.WorkingDirectory;
import skep.health.SafeText;
import skep.model.StackOrigin;
import skep.model.StackOrigin.InPlaceSite;
import skep.model.StackOrigin.OriginLocation;
import skep.project.origin.Checkout.OriginMatch;

/// The origins that a swarm keeps.
public final class OriginList {

  private OriginList() {}

  public static List<StackOrigin> read(PlanContext context) {
    return context.get(StacksApi.origins());
  }

  public static Optional<StackOrigin> of(PlanContext context, String stack) {
    return read(context).stream().filter(origin -> origin.id().equals(stack)).findFirst();
  }

  /// Empty unless the stack runs in place.
  public static Optional<InPlaceSite> site(PlanContext context, String stack) {
    return of(context, stack).flatMap(StackOrigin::inPlace);
  }

  /// Whether the stack is known to come from this directory, or from its path in another clone.
  public static boolean isFrom(PlanContext context, String stack, Path directory) {
    var here = Checkout.read(directory, context.environment());
    return of(context, stack)
        .filter(origin -> here.match(origin.location()) == OriginMatch.SAME)
        .isPresent();
  }

  /// For people.
  public static String text(OriginLocation location) {
    if (!location.isInGit()) {
      return SafeText.line("%s:%s (outside git)".formatted(location.machine(), location.path()));
    }
    var repository =
        location.repository().isEmpty()
            ? "the repository with the first commit %.7s".formatted(location.rootCommit())
            : location.repository();
    return SafeText.line(
        location.path().isEmpty() ? repository : location.path() + "/ in " + repository);
  }

  /// The flags with which `skep up` repeats a stack's last deployment from the working directory.
  ///
  /// @param current the stack of that directory, which needs no flags if it has no origin
  /// @return by stack; only those whose files are in this repository, or else on this machine
  public static SortedMap<String, List<String>> upFlags(
      PlanContext context, Optional<String> current) {
    var flags = new TreeMap<String, List<String>>();
    current.ifPresent(stack -> flags.put(stack, List.of()));
    var origins = read(context);
    if (!origins.isEmpty()) {
      var environment = context.environment();
      var working = WorkingDirectory.of(environment);
      var here = Checkout.read(working, environment);
      for (var origin : origins) {
        flags.remove(origin.id());
        try {
          directory(origin.location(), here, working)
              .flatMap(directory -> flags(origin, directory, working))
              .ifPresent(words -> flags.put(origin.id(), words));
        } catch (InvalidPathException _) {
          // This locale cannot name its files.
        }
      }
    }
    return flags;
  }

  private static Optional<Path> directory(OriginLocation location, Checkout here, Path working) {
    if (!location.isInGit()) {
      return Optional.of(Path.of(location.path()))
          .filter(path -> path.isAbsolute() && location.machine().equals(here.machine()));
    }
    var top = here.prefix().isEmpty() ? "" : here.prefix().replaceAll("[^/]+", "..");
    return Optional.of(working.resolve(top).resolve(location.path()).normalize())
        .filter(_ -> here.isCloneOf(location));
  }

  private static Optional<List<String>> flags(StackOrigin origin, Path directory, Path working) {
    var words = new ArrayList<>(List.of("-p", origin.id()));
    var selection = origin.selection();
    for (var flag : List.of("-f", "--env-file")) {
      for (var name : flag.equals("-f") ? selection.files() : selection.envFiles()) {
        var file = directory.resolve(name).normalize();
        if (!Files.isRegularFile(file)) {
          return Optional.empty();
        }
        words.addAll(List.of(flag, shown(file, working)));
      }
    }
    if (selection.files().isEmpty() || selection.files().getFirst().contains("/")) {
      words.addAll(List.of("--project-directory", shown(directory, working)));
    }
    selection.profiles().forEach(name -> words.addAll(List.of("--profile", name)));
    return Optional.of(words);
  }

  private static String shown(Path path, Path working) {
    return path.startsWith(working) && !path.equals(working)
        ? working.relativize(path).toString()
        : path.toString();
  }

  /// See [OriginGuard#checkoutId].
  public static String checkoutId(PlanContext context, Path directory) {
    return Checkout.read(directory, context.environment()).id();
  }
}
