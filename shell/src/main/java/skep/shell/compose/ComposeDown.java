package skep.shell.compose;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.ComposeConfig;
import skep.compose.ComposeFaults.ComposeException;
import skep.health.VolumeText;
import skep.model.ClusterObject;
import skep.model.Service;
import skep.project.data.VolumeAliases;
import skep.project.data.VolumeCensus;
import skep.project.image.EarlierImages;
import skep.project.image.ProjectImages;
import skep.project.origin.OriginList;
import skep.project.stack.FileFaults;
import skep.project.up.SiteMove;
import skep.project.volume.VolumeClient;
import skep.protocol.model.VolumeInfo;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;
import skep.shell.compose.ComposeEvent.EventAction;
import skep.shell.project.DownCommand;
import skep.shell.project.OneOffs;
import skep.shell.stack.StackRemoval;
import skep.shell.volume.VolumeDeletion;

/// `skep compose down`: `skep down`, and what Compose adds to it.
///
/// @param leaving the deployed services that it removes
record ComposeDown(ComposeStack stack, List<Service> leaving) {

  static Command command() {
    var own =
        List.of(
            Confirmation.confirm("project"),
            ProjectRemains.PURGE,
            value(
                "--rmi",
                "string",
                "Remove built images too: local, or all with those under image:"),
            ComposeArguments.STOP_TIMEOUT,
            flag("--volumes", "-v", "Delete the named and anonymous volumes too; asks first"),
            flag("--yes", "-y", "Do not ask, unless the stack came from another repository"));
    var flags = new ArrayList<>(DownCommand.command().options());
    flags.removeIf(flag -> own.stream().anyMatch(other -> other.name().equals(flag.name())));
    flags.remove(DownCommand.STOP_TIMEOUT);
    flags.addAll(own);
    return Command.of("compose down", "Remove the project, or services and their dependents")
        .takes(Positionals.any("[SERVICE...]"))
        .flags(flags)
        .examples(
            "skep compose down",
            "skep compose down --volumes --confirm shop",
            "skep compose -p shop-pr-7 down --purge --confirm shop-pr-7")
        .deploysProject()
        .runs(ComposeDown::run);
  }

  private static Exit run(CommandContext context, Arguments given) {
    var arguments = given;
    if (given.isOn(ProjectRemains.PURGE.name())) {
      if (!given.positionals().isEmpty()) {
        throw UserError.usage(
            "--purge is for the whole project", "name no services, or use --volumes");
      }
      arguments = ComposeArguments.with(given, "--volumes", "true");
    }
    var _ = ComposeArguments.choice(arguments, "--rmi", "local", "all");
    var stack = ComposeStack.open(context, arguments, arguments.positionals());
    if (context.isDockerPlugin()
        && !arguments.isOn(ProjectRemains.PURGE.name())
        && OriginList.site(context, stack.name()).isPresent()) {
      // As in Compose, nothing is asked. The origin has been checked without this flag.
      stack = stack.with(ComposeArguments.with(arguments, "--yes", "true"));
    }
    var leaving =
        arguments.positionals().isEmpty()
            ? whole(stack)
            : ComposeStack.closure(stack.selected(), stack::dependents);
    return new ComposeDown(stack, leaving).run();
  }

  /// As Docker's plugin it leaves what Compose leaves: the services of inactive profiles, and
  /// without `--remove-orphans` those that are not in the files.
  private static List<Service> whole(ComposeStack stack) {
    var arguments = stack.arguments();
    var known = stack.files().complete().get("services");
    if (!stack.context().isDockerPlugin() || arguments.isOn(ProjectRemains.PURGE.name())) {
      var kept = DownCommand.keptOrphans(stack.context(), arguments, stack.project());
      return stack.deployed().stream().filter(service -> !kept.contains(service.name())).toList();
    }
    return stack.selected().stream()
        .filter(service ->
            stack.removesOrphans()
                || stack.isByName()
                || !known.isTrue()
                || known.get(stack.keyOf(service.name())).isPresent())
        .toList();
  }

  private boolean purges() {
    return stack.arguments().isOn(ProjectRemains.PURGE.name());
  }

  private boolean isWhole() {
    return stack.arguments().positionals().isEmpty();
  }

  private Set<String> keys() {
    var keys = new TreeSet<>(isWhole() ? stack.keys() : stack.arguments().positionals());
    leaving.forEach(service -> keys.add(stack.keyOf(service.name())));
    return keys;
  }

  private Exit run() {
    var arguments = stack.arguments();
    var progress = ComposeArguments.progress(stack.context(), arguments);
    boolean isDry = ComposeArguments.isDry(arguments);
    var undecided = new ArrayList<String>();
    var volumes = arguments.isOn("--volumes") ? volumes(undecided) : List.<VolumeInfo>of();
    var deleted = volumes.stream().map(VolumeInfo::name).toList();
    var staying =
        stack.deployed().stream()
            .filter(each -> !leaving.contains(each))
            .map(Service::name)
            .toList();
    DownCommand.requireRights(progress, stack.name(), staying, deleted);
    if (!volumes.isEmpty()) {
      progress.warn(
          isDry ? "It would delete these volumes:" : "This deletes these volumes for good:");
      volumes.forEach(volume ->
          progress.warn("    %s: %s".formatted(volume.name(), VolumeText.location(volume))));
    }
    var remains =
        purges() ? ProjectRemains.of(progress, stack.name(), leaving) : ProjectRemains.NONE;
    remains.announce(progress, isDry);
    if (!volumes.isEmpty() || !remains.variables().isEmpty()) {
      Confirmation.severe(progress, arguments, "project", stack.name());
    }
    if (!isWhole()) {
      stack.warnOfAbsence();
    }
    if (isWhole() && !staying.isEmpty()) {
      progress.warn(
          "warning: not removed without --remove-orphans or their --profile: "
              + String.join(", ", staying));
    }
    announce(stack, staying, deleted);
    var exit =
        !isWhole() && leaving.isEmpty()
            ? Exit.OK
            : DownCommand.remove(
                progress,
                ComposeArguments.forSkep(arguments, List.of()),
                stack.project(),
                staying,
                deleted);
    if (exit != Exit.OK) {
      return exit;
    }
    for (var volume : isDry ? List.<VolumeInfo>of() : volumes) {
      progress.line("Removing volume " + volume.name());
      VolumeDeletion.deleteConfirmed(progress, volume.name());
    }
    for (var image : images()) {
      if (isDry) {
        progress.line("would remove image " + image);
      } else {
        ProjectImages.remove(progress, stack.name(), image);
      }
    }
    if (!isDry) {
      remains.remove(progress, stack.name());
      if (purges() || arguments.text("--rmi").equals("all")) {
        EarlierImages.forget(
            progress, stack.name(), name -> isWhole() || keys().contains(stack.keyOf(name)));
      }
      if (purges()) {
        new SiteMove(progress).forget(stack.name());
      }
    }
    for (var name : undecided) {
      stack
          .context()
          .warn(
              "error: volume %s stays, because only the project's files tell whether to delete it; run this command in a checkout"
                  .formatted(name));
    }
    return undecided.isEmpty() ? Exit.OK : Exit.FAILED;
  }

  /// @param staying names of the services that are not removed
  static void announce(ComposeStack stack, List<String> staying, List<String> volumes) {
    ComposeProgress.announce(() -> {
      var plan = StackRemoval.send(stack.context(), stack.name(), staying, true);
      var events = new ArrayList<>(ComposeEvent.of(stack, plan.changes()));
      volumes.forEach(name -> events.add(new ComposeEvent("Volume " + name, EventAction.REMOVE)));
      return events;
    });
  }

  /// What Compose would delete: the volumes that the files declare, and the anonymous ones. The
  /// copies of the project's directories stand for bind mounts, and go only with `--purge`.
  ///
  /// @param undecided gets the names of the volumes that stay only because the files are missing
  private List<VolumeInfo> volumes(List<String> undecided) {
    var all = new VolumeClient(stack.context()).all();
    var aliases = VolumeAliases.of(stack.name(), all);
    // Without its `external: true`, a volume would look like the project's own.
    var files =
        stack.files().complete().get("services").isTrue() ? volumesOfFiles() : stack.files();
    var declared = new TreeSet<String>();
    var external = new TreeSet<String>();
    files
        .complete()
        .get("volumes")
        .fields()
        .forEach((key, volume) -> {
          if (isWhole() || keys().stream().anyMatch(service -> mounts(service, key))) {
            (volume.get("external").isTrue() ? external : declared)
                .add(aliases.resolve(files.objectName("volumes", key)));
          }
        });
    boolean hasFiles = files.complete().get("services").isTrue();

    var users = new TreeSet<String>();
    leaving.forEach(service -> users.add(service.name()));
    if (isWhole()) {
      OneOffs.withOthers(stack.context(), stack.name()).forEach(job -> users.add(job.name()));
    }
    var chosen = new ArrayList<VolumeInfo>();
    for (var volume : all) {
      boolean isMeant =
          declared.contains(volume.name())
              || isAnonymous(volume)
              || (purges() && isCreatedByProject(volume));
      var owner = VolumeCensus.projectOf(volume);
      // A mounted volume that the project has not created is known to be external.
      boolean mayBeOwn = isCreatedByProject(volume) || volume.services().isEmpty();
      if (!isMeant
          && !hasFiles
          && mayBeOwn
          && owner.equals(stack.name())
          && users.containsAll(volume.services())) {
        undecided.add(volume.name());
      }
      if (external.contains(volume.name()) || !isMeant) {
        continue;
      }
      if (!owner.isEmpty() && !owner.equals(stack.name())) {
        stack
            .context()
            .warn("volume %s stays: it has the data of %s".formatted(volume.name(), owner));
      } else if (users.containsAll(volume.services())) {
        chosen.add(volume);
      } else {
        stack.context().warn("volume %s stays: other services mount it".formatted(volume.name()));
      }
    }
    return chosen;
  }

  private ComposeConfig volumesOfFiles() {
    try {
      return ComposeConfig.readVolumes(stack.options());
    } catch (ComposeException e) {
      throw FileFaults.refused(stack.context(), e);
    }
  }

  /// External volumes and directories of hosts lack this label, although the project mounts them.
  private boolean isCreatedByProject(VolumeInfo volume) {
    return stack.name().equals(volume.labels().get(ClusterObject.STACK_LABEL));
  }

  private boolean mounts(String service, String volume) {
    return stack.files().complete().get("services").get(service).get("volumes").items().stream()
        .anyMatch(mount -> mount.get("source").text().equals(volume));
  }

  /// Whether it is an anonymous volume of a service that leaves. `web-api-data-1a2b3c4d.1` belongs
  /// to `web-api`, and not to `web`.
  boolean isAnonymous(VolumeInfo volume) {
    return stack.keys().stream()
        .filter(key ->
            volume.name().matches(Pattern.quote(stack.serviceName(key)) + "-.*-[0-9a-f]{8}\\.\\d+"))
        .max(Comparator.comparingInt(String::length))
        .filter(keys()::contains)
        .filter(_ ->
            stack
                .name()
                .equals(volume.labels().getOrDefault(ClusterObject.STACK_LABEL, stack.name())))
        .isPresent();
  }

  /// Nodes remove the images that they have pulled by themselves. In place, the images are the
  /// user's.
  private List<String> images() {
    var kind =
        purges() && !stack.arguments().has("--rmi") ? "local" : stack.arguments().text("--rmi");
    var services = stack.files().complete().get("services");
    boolean takesPulled = kind.equals("all") && ComposeImages.host(stack).isPresent();
    return keys().stream()
        .filter(key -> !kind.isEmpty() && services.get(key).isPresent())
        .filter(key -> takesPulled || services.get(key).get("build").isPresent())
        .filter(key -> kind.equals("all") || !services.get(key).get("image").isTrue())
        .map(stack.files()::image)
        .distinct()
        .toList();
  }
}
