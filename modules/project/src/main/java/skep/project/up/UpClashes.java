package skep.project.up;

import static java.util.stream.Collectors.joining;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.common.Exit;
import skep.common.FilesApi;
import skep.common.NetworksApi;
import skep.common.PlanContext;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.common.WorkingDirectory;
import skep.compose.ComposeApp;
import skep.compose.ComposeProject;
import skep.compose.ProjectOptions;
import skep.project.data.DataGuard;
import skep.project.origin.OriginList;
import skep.project.stack.SpecJson;

/// Stops `up`, before it builds, with everything that the project would take from other stacks.
final class UpClashes {
  private UpClashes() {}

  /// @param isWithheld whether a service only runs as a job, without ports and routes
  static void check(
      PlanContext context,
      UpOptions options,
      ProjectOptions given,
      DataGuard data,
      ComposeApp app,
      Predicate<String> isWithheld) {
    var copies = ProjectCopies.find(app, data.usualName(), context.get(ServicesApi.list()));
    var report = new ClashReport(() -> ComposeProject.merged(data.options()));
    var specs = app.specs().services();
    var addresses = new AddressClashes(copies, report);
    specs.entrySet().stream()
        .filter(service -> !isWithheld.test(service.getKey()))
        .forEach(service -> addresses.check(service.getValue()));
    if (!options.sharesData()) {
      var origins = OriginList.read(context);
      SpecJson.read(app.specs())
          .values()
          .forEach(new DataClashes(copies, data.volumeOwners(), origins, report)::check);
    }
    if (!copies.services().isEmpty()) {
      checkNames(context, copies, report);
    }
    report.warnings.forEach(warning -> context.warn("warning: " + warning));
    var clashes =
        Stream.of(report.addresses, report.names, report.data)
            .flatMap(all -> all.stream())
            .toList();
    if (!clashes.isEmpty()) {
      throw new UserError(
          // As the leader's refusal of a port or route.
          report.addresses.isEmpty() ? Exit.CONFLICT : Exit.FAILED,
          "%s clashes with other stacks; nothing was built or changed:\n  %s"
              .formatted(app.name(), String.join("\n  ", clashes)),
          wayOut(context, options, given, app, report));
    }
  }

  private static void checkNames(PlanContext context, ProjectCopies copies, ClashReport report) {
    var specs = copies.app().specs();
    var networks = context.get(NetworksApi.list());
    var names = new NameClashes(copies, networks, report);
    names.objects("networks", specs.networks(), networks);
    if (!specs.secrets().isEmpty()) {
      names.objects("secrets", specs.secrets(), context.get(FilesApi.SECRETS.list()));
    }
    if (!specs.configs().isEmpty()) {
      names.objects("configs", specs.configs(), context.get(FilesApi.CONFIGS.list()));
    }
    SpecJson.read(specs).values().forEach(names::check);
  }

  private static String wayOut(
      PlanContext context,
      UpOptions options,
      ProjectOptions given,
      ComposeApp app,
      ClashReport report) {
    var here = WorkingDirectory.of(context.environment());
    var override = Path.of(app.directory(), "compose.%s.yaml".formatted(app.name())).toString();
    var words = new ArrayList<>(List.of("skep", "up", "-p", app.name()));
    Stream.concat(app.files().stream(), Stream.of(override))
        .distinct()
        .forEach(file -> words.addAll(List.of("-f", shown(here, file))));
    if (!given.directory().isEmpty()) {
      words.addAll(List.of("--project-directory", given.directory()));
    }
    given.envFiles().forEach(file -> words.addAll(List.of("--env-file", file)));
    given.source().profiles().forEach(name -> words.addAll(List.of("--profile", name)));
    options.images().source().ifPresent(stack -> words.addAll(List.of("--images-from", stack)));
    words.addAll(options.named());
    return "%s these lines %s %s, and from now on run `%s`\n%s%s"
        .formatted(
            app.files().contains(override) ? "merge" : "save",
            app.files().contains(override) ? "into" : "as",
            shown(here, override),
            words.stream().map(ShellWords::quoted).collect(joining(" ")),
            report.patch.text(),
            report.data.isEmpty()
                ? ""
                : "a mount with :ro may stay shared, and --share-data lets both copies write")
        .stripTrailing();
  }

  private static String shown(Path here, String file) {
    var path = Path.of(file);
    return path.startsWith(here) ? here.relativize(path).toString() : file;
  }
}
