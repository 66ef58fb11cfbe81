package skep.shell.compose;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.client.ApiException;
import skep.common.EngineApi;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.PassedOnExit;
import skep.common.Wait;
import skep.core.volumes.InPlaceVolumes;
import skep.model.ClusterObject;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.TaskImage;
import skep.project.volume.VolumeClient;
import skep.protocol.model.VolumeInfo;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.HumanTime;
import skep.shell.format.Listing;
import skep.shell.output.OutputFlags;
import skep.text.ByteSize;
import skep.text.ImageName;
import skep.text.JsonText;
import skep.text.Value;

/// `skep compose images`, `port`, `volumes` and `wait`, which the swarm answers for any project.
final class ComposeQueries {
  private static final Duration POLL = Duration.ofMillis(200);

  /// The Engine does not have the object, or the user may not ask it.
  private static final Set<Integer> NOT_TOLD = Set.of(403, 404, 501);

  private ComposeQueries() {}

  static List<Command> commands() {
    return List.of(
        Command.of("compose images", "List the images of the project's containers")
            .takes(Positionals.any("[SERVICE...]"))
            .flags(
                value("--format", "string", "Format output: table or json"),
                flag("--quiet", "-q", "Only the IDs of the images"))
            .examples("skep compose images")
            .readsProject()
            .changes(Command.Effect.NEVER)
            .runs(ComposeQueries::images),
        Command.of("compose port", "Print the address at which a service's port is published")
            .takes(new Positionals("SERVICE PORT", 2, 2, false))
            .flags(ComposeArguments.INDEX, value("--protocol", "string", "tcp (default) or udp"))
            .examples("skep compose port web 80")
            .readsProject()
            .changes(Command.Effect.NEVER)
            .runs(ComposeQueries::port),
        Command.of("compose volumes", "List the named volumes of the project")
            .takes(Positionals.any("[SERVICE...]"))
            .flags(OutputFlags.FORMAT, flag("--quiet", "-q", "Only the names"))
            .examples("skep compose volumes")
            .readsProject()
            .changes(Command.Effect.NEVER)
            .runs(ComposeQueries::volumes),
        Command.of("compose wait", "Wait until containers have exited, and return the last code")
            .takes(Positionals.some("SERVICE [SERVICE...]"))
            .flags(flag("--down-project", "", "Then remove the project"))
            .examples("skep compose wait tests")
            .changesProject()
            .runs(ComposeQueries::await));
  }

  private static Exit images(CommandContext context, Arguments arguments) {
    boolean isJson = ComposeArguments.choice(arguments, "--format", "table", "json").equals("json");
    var stack = ComposeStack.open(context, arguments, arguments.positionals());
    var images =
        ComposeLists.rows(stack, true).stream()
            .filter(row -> row.containerId().isPresent())
            .map(row -> image(context, row))
            .toList();
    if (arguments.isOn("--quiet")) {
      if (images.stream().anyMatch(image -> id(image).isEmpty())) {
        throw new UserError(
            Exit.FAILED,
            "only the node of a container knows the ID of its image",
            "`skep compose ps --no-trunc` shows the digests");
      }
      images.stream().map(ComposeQueries::id).distinct().forEach(context::line);
    } else if (isJson) {
      context
          .console()
          .data(JsonText.write(Value.list(images, it -> OutputFlags.withAge(context, it))) + "\n");
    } else {
      var now = context.pacer().now();
      var listing =
          Listing.of(images)
              .column("Container", image -> image.get("ContainerName").text())
              .column("Repository", image -> image.get("Repository").text())
              .column("Tag", image -> image.get("Tag").text())
              .column("Platform", image -> image.get("Platform").text())
              .column("ID", "IMAGE ID", image -> OutputFlags.shortId(id(image)))
              .column("Size", image -> size(image.get("Size")))
              .column("Created", image -> age(image.get("Created"), now));
      OutputFlags.list(context, arguments, listing);
    }
    return Exit.OK;
  }

  private static String id(Value image) {
    return image.get("ID").text().replaceFirst("^sha256:", "");
  }

  private static String size(Value bytes) {
    return bytes.isPresent() ? ByteSize.format(bytes.number()) : "";
  }

  private static String age(Value time, Instant now) {
    return time.isPresent()
        ? HumanTime.of(Duration.between(Instant.parse(time.text()), now)) + " ago"
        : "";
  }

  /// With the fields that only an Engine knows if the container is on the daemon's node.
  private static Value image(CommandContext context, ContainerRow row) {
    var name = row.container().image();
    var image =
        Value.noFields()
            .with("ID", row.task().flatMap(Task::image).map(TaskImage::id).orElse(""))
            .with("ContainerName", row.name())
            .with("Repository", ImageName.repository(name))
            .with("Tag", ImageName.tag(ImageName.complete(name)).orElse(""));
    try {
      var container = context.get(EngineApi.container(row.containerId().orElseThrow()));
      var found = context.get(EngineApi.image(container.get("Image").text()));
      return image
          .with("ID", found.get("Id"))
          .with("Platform", found.get("Os").text() + "/" + found.get("Architecture").text())
          .with("Size", found.get("Size"))
          .withFilled("Created", found.get("Created"))
          .withFilled("LastTagTime", found.at("Metadata.LastTagTime"));
    } catch (ApiException e) {
      if (!NOT_TOLD.contains(e.status())) {
        throw e;
      }
      return image;
    }
  }

  private static Exit port(CommandContext context, Arguments arguments) {
    var protocol = ComposeArguments.choice(arguments, "--protocol", "tcp", "udp", "sctp");
    var key = arguments.positional(0);
    var target = arguments.positional(1) + "/" + protocol;
    var row = ComposeLists.one(ComposeStack.open(context, arguments, List.of(key)), false);
    var port =
        row.ports().stream()
            .filter(each -> each.target().equals(target))
            .findFirst()
            .orElseThrow(() ->
                new UserError(
                    Exit.FAILED,
                    "%s does not publish port %s".formatted(key, target),
                    "`skep compose ps` shows the ports; `skep forward` reaches the others"));
    context.line(ContainerRow.address(port));
    return Exit.OK;
  }

  private static Exit volumes(CommandContext context, Arguments arguments) {
    var stack = ComposeStack.open(context, arguments, arguments.positionals());
    var users = new TreeSet<String>();
    arguments.positionals().forEach(key -> users.add(stack.serviceName(key)));
    var whole =
        new ComposeDown(stack.with(ComposeArguments.forSkep(arguments, List.of())), List.of());
    var volumes =
        new VolumeClient(context)
            .all().stream()
                .filter(
                    volume -> stack.name().equals(volume.labels().get(ClusterObject.STACK_LABEL)))
                .filter(
                    volume -> !whole.isAnonymous(volume) && !InPlaceVolumes.isOne(volume.name()))
                .filter(it -> users.isEmpty() || it.services().stream().anyMatch(users::contains))
                .toList();
    if (arguments.isOn("--quiet")) {
      volumes.forEach(volume -> context.line(volume.name()));
    } else {
      var listing =
          Listing.of(volumes)
              .column("Driver", volume -> volume.driver().isEmpty() ? "local" : volume.driver())
              .column("Name", "VOLUME NAME", VolumeInfo::name)
              .wide("Labels", volume -> ContainerRow.text(volume.labels()));
      OutputFlags.list(context, arguments, listing);
    }
    return Exit.OK;
  }

  private static Exit await(CommandContext context, Arguments arguments) {
    var stack = ComposeStack.open(context, arguments, arguments.positionals());
    var running = new TreeMap<String, ContainerRow>();
    for (var row : ComposeLists.rows(stack, false)) {
      row.task().ifPresent(task -> running.put(task.id(), row));
    }
    if (running.isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "no container of %s runs".formatted(String.join(", ", arguments.positionals())),
          "`skep compose ps -a` shows the exit codes");
    }
    var ended = new ArrayList<Task>();
    var exit =
        new Wait(context.pacer(), POLL, POLL)
            .extendedWhile(() -> true)
            .until(
                context,
                "",
                () -> {
                  running.entrySet().removeIf(it -> hasEnded(stack, it.getValue(), ended));
                  return running.isEmpty();
                },
                () -> Exit.TIMED_OUT);
    if (exit == Exit.OK && arguments.isOn("--down-project")) {
      exit = ComposeCommands.call(ComposeDown.command(), context, arguments, List.of());
    }
    if (exit != Exit.OK) {
      return exit;
    }
    ended.sort(Comparator.comparing(task -> task.status().timestamp()));
    int code = AttachedUp.code(ended.getLast());
    if (code != 0) {
      throw new PassedOnExit(code);
    }
    return Exit.OK;
  }

  /// @param ended gets the row's task if it has
  private static boolean hasEnded(ComposeStack stack, ContainerRow row, List<Task> ended) {
    var id = row.task().orElseThrow().id();
    var task =
        stack.tasks(row.service()).stream()
            .filter(each -> each.id().equals(id))
            .findFirst()
            .orElseThrow(() ->
                new UserError(
                    Exit.FAILED, row.name() + " was removed before its exit code was seen", ""));
    if (!task.state().isTerminal() && !task.isStopped()) {
      return false;
    }
    var container = task.status().containerStatus().map(ContainerStatus::containerId).orElse("");
    stack
        .context()
        .line(
            "container \"%s\" exited with status code %d"
                .formatted(container, AttachedUp.code(task)));
    ended.add(task);
    return true;
  }
}
