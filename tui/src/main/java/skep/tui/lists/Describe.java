package skep.tui.lists;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.client.RevisionInfo;
import skep.model.HistoryEntry;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.model.StatusTexts;
import skep.model.StoredFile;
import skep.model.Task;
import skep.text.JsonText;
import skep.text.YamlText;
import skep.view.NetworkHealth;
import skep.view.NodeHealth;
import skep.view.OomText;
import skep.view.Problem;
import skep.view.SafeText;
import skep.view.ServiceHealth;
import skep.view.TaskHealth;
import skep.view.VolumeText;
import skep.watch.ReleaseText;

/// Description of one object, in lines.
public final class Describe {
  private static final int LABEL = 16;

  private final DashRows sight;
  private final List<String> lines = new ArrayList<>();

  private Describe(DashRows sight) {
    this.sight = sight;
  }

  /// For people; says so when it is gone.
  public static List<String> of(DashRows sight, Ref ref) {
    var swarm = sight.swarm().objects();
    var describe = new Describe(sight);
    switch (ref.kind()) {
      case NODE -> swarm.node(ref.id()).ifPresent(describe::node);
      case SERVICE -> swarm.service(ref.id()).ifPresent(describe::service);
      case TASK -> swarm.task(ref.id()).ifPresent(describe::task);
      case NETWORK -> sight.network(ref.id()).ifPresent(describe::network);
      case VOLUME -> describe.volume(ref.id());
      case STACK -> describe.stack(sight.servicesOfStack(ref.id()));
      case IMAGE -> ImageTable.find(sight, ref.id()).ifPresent(describe::image);
      case REVISION -> RevisionTable.find(sight, ref.id()).ifPresent(describe::revision);
      case CHANGE -> HistoryTable.find(sight, ref.id()).ifPresent(describe::change);
      case SECRET, CONFIG -> StoredFileTable.find(sight, ref).ifPresent(describe::storedFile);
      default -> {
        return List.of("There is no more to say about this row.");
      }
    }
    return describe.lines.isEmpty() ? List.of("It no longer exists.") : describe.lines;
  }

  /// As the API has it.
  public static List<String> yaml(DashRows sight, Ref ref) {
    if (ref.kind() == Ref.Kind.VOLUME) {
      return sight
          .swarm()
          .data()
          .volume(ref.id())
          .map(ModelJson::write)
          .map(Describe::yaml)
          .orElse(List.of("It no longer exists."));
    }
    if (ref.kind() == Ref.Kind.STACK) {
      return sight.servicesOfStack(ref.id()).stream()
          .flatMap(row -> Stream.concat(Stream.of("---"), yaml(sight, Ref.of(row)).stream()))
          .toList();
    }
    return sight
        .swarm()
        .objects()
        .object(ref.kind().name(), ref.id())
        .map(object -> object instanceof StoredFile file ? file.withoutData() : object)
        .map(ModelJson::write)
        .map(Describe::yaml)
        .orElseGet(() -> of(sight, ref));
  }

  /// Why it is not as it should be: the reasons the swarm gave, newest first.
  public static List<String> why(DashRows sight, Ref ref) {
    var describe = new Describe(sight);
    switch (ref.kind()) {
      case NODE -> describe.whyNode(ref.id());
      case SERVICE -> describe.whyTasks(sight.health().tasksOfService(ref.id()));
      case TASK -> describe.whyTask(ref.id());
      case NETWORK ->
          sight
              .network(ref.id())
              .ifPresent(row -> describe.lines.addAll(sight.problems(row.network())));
      case VOLUME -> describe.volume(ref.id());
      case STACK -> sight.servicesOfStack(ref.id()).forEach(row -> describe.whyTasks(row.tasks()));
      default -> {}
    }
    return describe.lines.isEmpty()
        ? List.of("Nothing is wrong with it, as far as the swarm knows.")
        : describe.lines;
  }

  private void node(Node node) {
    var row = sight.health().node(node.id());
    add("Name", node.name());
    add("ID", node.id());
    add("Role", row.map(NodeHealth::role).orElse(""));
    add("State", row.map(NodeHealth::word).orElse(""));
    add("Message", node.status().message());
    add("Availability", node.spec().availability().wire());
    add("Address", node.status().addr());
    node.managerStatus()
        .ifPresent(
            manager -> {
              add("Manager", manager.addr());
              add("Raft", manager.raftAddr() + " as " + manager.raftId());
              add("Obstacle", manager.message());
            });
    var description = node.description();
    add("Engine", description.engine().engineVersion());
    add("skep", description.skepVersion().orElse(""));
    add("Platform", description.platform().os() + "/" + description.platform().architecture());
    add("CPUs", String.valueOf(description.resources().nanoCpus() / 1_000_000_000));
    add("Memory", Amounts.bytes(description.resources().memoryBytes()));
    labels("Labels", node.spec().labels());
    labels("Engine labels", description.engine().labels());
    for (var volume : sight.swarm().data().volumes()) {
      volume
          .copyOn(node.id())
          .ifPresent(copy -> add("Volume", volume.name() + ", " + copy.role().wire()));
    }
    add("In the swarm", "for " + sight.age(node.createdAt()));
    tasks(sight.health().tasksOnNode(node.id()).stream().filter(TaskHealth::isCurrent).toList());
  }

  private void service(Service service) {
    var row = sight.health().service(service.id());
    var spec = service.spec();
    var template = spec.taskTemplate();
    add("Name", spec.name());
    add("ID", service.id());
    add(
        "State",
        row.map(known -> known.word() + " " + known.running() + "/" + known.desired()).orElse(""));
    add("Reason", row.map(ServiceHealth::reason).orElse(""));
    var mode = spec.mode();
    add("Mode", mode.word() + (mode.isReplicated() ? ", " + mode.replicas() : ""));
    add("Image", template.containerSpec().image());
    var container = template.containerSpec();
    add(
        "Command",
        SecretText.command(
            Stream.concat(container.command().stream(), container.args().stream()).toList()));
    add("Ports", row.map(ServiceHealth::ports).orElse(""));
    for (var mount : container.mounts()) {
      add(
          "Mount",
          "%s at %s%s"
              .formatted(
                  (mount.type() + " " + mount.source()).strip(),
                  mount.target(),
                  mount.readOnly() ? ", read-only" : ""));
    }
    container.env().forEach(variable -> add("Variable", SafeText.line(SecretText.word(variable))));
    for (var volume : sight.swarm().data().volumesOf(spec.name())) {
      add("Volume", volume.name() + ", " + VolumeText.location(volume));
    }
    add("Constraints", String.join(", ", template.placement().constraints()));
    add("Max per node", positive(template.placement().maxReplicas()));
    spec.updateConfig()
        .ifPresent(
            update ->
                add(
                    "Update",
                    "%d at a time, %s, on failure %s"
                        .formatted(update.parallelism(), update.order(), update.failureAction())));
    labels("Labels", spec.labels());
    add("Created", sight.age(service.createdAt()) + " ago");
    add("Changed", sight.age(service.updatedAt()) + " ago");
    tasks(
        sight.health().tasksOfService(service.id()).stream()
            .filter(TaskHealth::isCurrent)
            .toList());
  }

  private void network(NetworkHealth row) {
    var network = row.network();
    add("Name", network.name());
    add("ID", network.id());
    add("Subnet", row.subnets());
    add("Options", String.join(", ", row.options()));
    add("VXLAN id", String.valueOf(network.vxlanId()));
    labels("Labels", network.labels());
    add("Created", sight.age(network.createdAt()) + " ago");
    sight.problems(network).forEach(problem -> add("Problem", problem));
    lines.add("");
    lines.add("Nodes, and where each resolves names: " + network.members().size());
    network
        .members()
        .forEach(
            (id, member) ->
                lines.add(
                    "  %-16s %s"
                        .formatted(
                            sight.swarm().objects().nodeName(id),
                            String.join(" ", member.legs()))));
    lines.add("");
    lines.add("Services: " + row.services().size());
    for (var service : row.services()) {
      lines.add(
          "  %-16s %-16s %s"
              .formatted(
                  service.service().name(),
                  service.address(),
                  String.join(" ", service.names().subList(1, service.names().size()))));
    }
  }

  private void volume(String name) {
    sight
        .swarm()
        .data()
        .volume(name)
        .ifPresent(volume -> lines.addAll(VolumeText.description(volume, sight.now())));
  }

  private void image(ImageTable.SwarmImage image) {
    add("Name", image.name());
    add("Digest", image.reference().replaceFirst("^[^@]*@?", "").replace("sha256:", ""));
    add("From", ImageTable.source(image));
    image.pushed().stream()
        .flatMap(use -> use.image().variants().stream())
        .forEach(
            variant ->
                add("Platform", variant.platformName() + ", " + Amounts.bytes(variant.size())));
    add("Used by", String.join(", ", image.services()));
    add("On nodes", String.join(", ", image.nodes()));
  }

  private void change(HistoryEntry entry) {
    add("Time", HistoryTable.time(sight, entry.time()));
    add("Who", entry.who());
    add("Action", entry.action());
    add("Object", HistoryTable.object(entry));
    add("Project", entry.stack());
    lines.add("");
    lines.addAll(HistoryTable.details(sight, entry));
  }

  /// Without the data: a config may hold a password too.
  private void storedFile(StoredFile file) {
    add("Name", file.name());
    add("ID", file.id());
    add("Changed", sight.age(file.updatedAt()) + " ago");
    labels("Labels", file.labels());
    for (var use : StoredFileTable.uses(sight, file)) {
      add(
          "Used by",
          "%s as %s%s"
              .formatted(use.service(), use.path(), use.isCurrent() ? "" : ", an earlier version"));
    }
    StoredFileTable.otherUsers(sight, file).forEach(user -> add("Used by", user));
  }

  private void revision(RevisionInfo revision) {
    var source = ReleaseText.source(revision);
    add("Commit", source.commit() + (source.isUncommitted() ? " and uncommitted changes" : ""));
    add("Subject", SafeText.line(source.subject().orElse("")));
    add("Author", source.author());
    add("Outcome", StatusTexts.forPerson(revision.outcome()));
    revision
        .deployment()
        .ifPresent(deployment -> add("Reason", StatusTexts.forPerson(deployment.reason())));
    add("Note", revision.summary(""));
    RevisionTable.changes(revision).forEach(change -> add("Change", change));
  }

  private void stack(List<ServiceHealth> services) {
    for (var row : services) {
      lines.add("%-20s %-6s %-9s %s".formatted(row.name(), row.count(), row.word(), row.image()));
    }
  }

  private void task(Task task) {
    var row = sight.health().task(task.id()).orElseThrow();
    add("Name", row.name());
    add("ID", task.id());
    add("State", row.mark() + " " + row.word() + " for " + sight.age(task.status().timestamp()));
    add("Desired", task.desiredState().wire());
    add("Message", task.status().message());
    add("Error", OomText.withError(task));
    add("Node", task.nodeId().map(sight.swarm().objects()::nodeName).orElse("none yet"));
    add("Image", task.spec().containerSpec().image());
    task.status()
        .containerStatus()
        .ifPresent(
            container -> {
              add("Container", container.containerId());
              add("Exit code", positive(container.exitCode()));
            });
    add("Attempt", positive(task.attempt()));
    add("Created", sight.age(task.createdAt()) + " ago");
    var others =
        sight.health().tasksOfService(task.serviceId()).stream()
            .filter(other -> other.isInSlotOf(task) && !other.task().id().equals(task.id()))
            .toList();
    if (!others.isEmpty()) {
      lines.add("");
      lines.add("Others in this slot");
      others.forEach(other -> lines.add("  " + brief(other)));
    }
  }

  private void tasks(List<TaskHealth> rows) {
    lines.add("");
    lines.add("Tasks: " + rows.size());
    rows.forEach(row -> lines.add("  " + brief(row)));
  }

  private String brief(TaskHealth row) {
    var error = OomText.withError(row.task());
    return "%s %-10s %-16s %-12s %s ago%s"
        .formatted(
            row.mark(),
            row.word(),
            row.name(),
            row.node().isEmpty() ? "-" : row.node(),
            sight.age(row.task().status().timestamp()),
            error.isEmpty() ? "" : "  " + error.replace('\n', ' '));
  }

  private void whyNode(String id) {
    sight
        .swarm()
        .objects()
        .node(id)
        .ifPresent(
            node -> {
              add("State", node.status().state().wire());
              add("Reason", node.status().message());
              node.managerStatus().ifPresent(manager -> add("No vote because", manager.message()));
            });
    var name = sight.swarm().objects().nodeName(id);
    for (var problem : sight.problemList()) {
      if (TroubleTable.ref(problem).equals(Ref.node(id))
          || (problem.subject() == Problem.Subject.MANAGER && problem.name().equals(name))) {
        add("Problem", problem.text());
        add("Fix", problem.fix());
      }
    }
  }

  private void whyTask(String id) {
    sight
        .swarm()
        .objects()
        .task(id)
        .ifPresent(
            task ->
                whyTasks(
                    sight.health().tasksOfService(task.serviceId()).stream()
                        .filter(row -> row.isInSlotOf(task))
                        .toList()));
  }

  private void whyTasks(List<TaskHealth> rows) {
    for (var row : rows) {
      var error = OomText.withError(row.task());
      if (error.isEmpty()) {
        continue;
      }
      lines.add(
          "%s %s  %s%s, %s ago"
              .formatted(
                  row.mark(),
                  row.name(),
                  row.word(),
                  row.node().isEmpty() ? "" : " on " + row.node(),
                  sight.age(row.task().status().timestamp())));
      error.lines().forEach(line -> lines.add("    " + line));
    }
  }

  private void add(String label, String text) {
    if (!text.isBlank()) {
      lines.add((label + ":" + " ".repeat(LABEL)).substring(0, LABEL) + text);
    }
  }

  private void labels(String label, SortedMap<String, String> labels) {
    add(
        label,
        labels.entrySet().stream()
            .map(entry -> entry.getKey() + "=" + entry.getValue())
            .collect(Collectors.joining(", ")));
  }

  private static String positive(long number) {
    return number > 0 ? String.valueOf(number) : "";
  }

  /// Quotes less than YAML for programs would: it is only read by people.
  private static List<String> yaml(String json) {
    UnaryOperator<String> text =
        raw ->
            raw.matches("[A-Za-z0-9_./*][-A-Za-z0-9_./:@+=>* ]*") && !raw.endsWith(" ")
                ? raw
                : '"' + raw.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + '"';
    return List.of(YamlText.write(JsonText.read(json), text).split("\n"));
  }
}
