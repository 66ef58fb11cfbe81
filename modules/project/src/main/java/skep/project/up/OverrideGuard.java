package skep.project.up;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.common.Danger;
import skep.common.PlanContext;
import skep.common.WorkingDirectory;
import skep.compose.ComposeApp;
import skep.compose.ComposeConfig;
import skep.compose.ProjectOptions;
import skep.health.SafeText;
import skep.project.env.DeployedProject.DeployedPart;
import skep.protocol.tree.Utf8Paths;

/// Asks if `up` finds other Compose files by itself than a release is meant to have.
///
/// An override file that no option named often has settings for development. Docker Compose reads
/// it too, but runs on the server, which usually lacks it. A file that the running release had, and
/// that this run leaves out, usually has the settings for production.
record OverrideGuard(
    PlanContext context, UpOptions options, ComposeApp app, List<DeployedPart> parts) {
  /// @param isDeployed tests whether this run deploys a service
  /// @return whether it has warned
  /// @throws skep.common.UserError with exit code 9 if consent is missing
  boolean check(ProjectOptions given, Predicate<String> isDeployed) {
    var replaced =
        parts.stream().filter(part -> part.services().stream().anyMatch(isDeployed)).toList();
    var omitted = replaced.stream().flatMap(part -> omittedFiles(part.app())).distinct().toList();
    if ((app.files().size() == 1 && omitted.isEmpty())
        || !given.source().composeFiles().isEmpty()
        || !ComposeConfig.readLeniently(given)
            .variables()
            .getOrDefault("COMPOSE_FILE", "")
            .isEmpty()) {
      return false;
    }
    var main =
        SafeText.line(
            ShellWords.quoted(
                WorkingDirectory.of(context.environment())
                    .relativize(Path.of(app.files().getFirst()))
                    .toString()));
    if (!omitted.isEmpty()) {
      var files = SafeText.line(String.join(" and ", omitted));
      var hint = "name all files with -f; to deploy without it, add -f %s or --yes".formatted(main);
      options.confirm(
          context,
          new Danger(
              "the running release includes %s, and this run leaves it out".formatted(files), hint),
          "Deploy without %s?".formatted(files));
      return true;
    }
    var file = name(app.files().getLast());
    if (replaced.isEmpty() && options.isCompose()) {
      return false;
    }
    if (!replaced.isEmpty()
        && replaced.stream()
            .allMatch(
                part -> part.app().files().stream().anyMatch(path -> name(path).equals(file)))) {
      context.warn("note: this release includes %s, as the last one did".formatted(file));
      return false;
    }
    var finding =
        "this release includes %s, which %s"
            .formatted(
                file,
                replaced.isEmpty()
                    ? "often has settings for development"
                    : "the last release did not use");
    var hint =
        "to leave it out, add -f %s, or rename the file; to deploy it, add --yes".formatted(main);
    options.confirm(context, new Danger(finding, hint), "Deploy with %s?".formatted(file));
    return true;
  }

  /// A file that this checkout lacks was only renamed if the number of files is the same.
  private Stream<String> omittedFiles(ComposeApp running) {
    var directory = Utf8Paths.of(app.directory());
    return running.files().stream()
        .filter(file -> !file.equals("-"))
        .map(file -> Utf8Paths.of(running.directory()).relativize(Utf8Paths.of(file)))
        .filter(file -> !app.files().contains(Utf8Paths.text(directory.resolve(file).normalize())))
        .filter(file ->
            running.files().size() > app.files().size()
                || Files.isRegularFile(directory.resolve(file)))
        .map(Utf8Paths::text);
  }

  private static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }
}
