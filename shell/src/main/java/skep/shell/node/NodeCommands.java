package skep.shell.node;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import skep.client.ApiException;
import skep.client.DaemonInfo.SwarmInfo;
import skep.common.Danger;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.SystemApi;
import skep.common.UserError;
import skep.common.VersionConflicts;
import skep.health.NaturalOrder;
import skep.health.NodeData;
import skep.health.NodeHealth;
import skep.model.Cluster;
import skep.model.GenericResource;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeState;
import skep.model.NodeAbility;
import skep.model.NodeDescription.Plugin;
import skep.model.NodeDescription.TlsInfo;
import skep.model.Service;
import skep.project.volume.VolumeClient;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;
import skep.shell.flags.Environment;
import skep.shell.format.Listing;
import skep.shell.format.TextTable.Lines;
import skep.shell.names.ForEachName;
import skep.shell.output.OutputFlags;
import skep.shell.output.TaskRows;
import skep.spec.Cpus;
import skep.text.ByteSize;
import skep.text.JsonText;
import skep.text.Value;

/// `skep node ...`.
public final class NodeCommands {
  private static final List<String> FILTERS =
      List.of("id", "label", "membership", "name", "node.label", "role");

  private NodeCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of(
                "node demote",
                "Demote managers; their hosts can control the swarm until removal and a new CA")
            .takes(Positionals.some("NODE [NODE...]"))
            .flags(Confirmation.YES)
            .examples("skep node demote n2", "skep node rm --force n2", "skep swarm ca --rotate")
            .dryRunEach()
            .runs((context, arguments) -> changeRole(context, arguments, "worker")),
        NodeDf.command(),
        Command.of(
                "node forget",
                "Stop reporting the writes that a recovery left on a host; deletes nothing")
            .takes(Positionals.some("NODE [NODE...]"))
            .examples("skep node forget n3")
            .dryRunEach()
            .runs((context, arguments) ->
                ForEachName.delete(context, arguments, NodesApi::forgetWrites)),
        Command.of("node inspect", "Display detailed information on one or more nodes")
            .takes(Positionals.some("self|NODE [NODE...]"))
            .flags(OutputFlags.INSPECT_FORMAT, OutputFlags.PRETTY)
            .examples("skep node inspect self --pretty")
            .reads()
            .runs(OutputFlags.inspecting(Node.class, NodeCommands::document, PrettyNode::of)),
        Command.of("node ls", "List nodes in the swarm")
            .flags(OutputFlags.LIST)
            .examples("skep node ls", "skep node ls --filter role=manager -q")
            .reads()
            .runs(NodeCommands::runLs),
        Command.of("node promote", "Promote one or more nodes to manager in the swarm")
            .takes(Positionals.some("NODE [NODE...]"))
            .flags(Confirmation.YES)
            .examples("skep node promote n2")
            .dryRunEach()
            .runs((context, arguments) -> changeRole(context, arguments, "manager")),
        Command.of("node ps", "List tasks running on one or more nodes, defaults to current node")
            .takes(Positionals.any("[NODE...]"))
            .flags(TaskRows.FLAGS)
            .examples("skep node ps", "skep node ps n1 --filter desired-state=running")
            .reads()
            .runs(NodeCommands::runPs),
        Command.of("node rm", "Remove one or more nodes from the swarm")
            .takes(Positionals.some("NODE [NODE...]"))
            .flags(flag("--force", "-f", "Force remove a node from the swarm"))
            .examples("skep node rm n3")
            .dryRunEach()
            .runs(NodeCommands::runRm),
        Command.of("node update", "Update a node")
            .takes(Positionals.one("NODE"))
            .flags(
                value(
                    "--availability", "string", "Availability of the node (active, pause, drain)"),
                many("--label-add", "Add or update a node label (key=value)"),
                many("--label-rm", "Remove a node label if exists"),
                value("--role", "string", "Role of the node (worker, manager)"),
                Confirmation.YES)
            .examples(
                "skep node update n1 --availability drain",
                "skep node update n1 --label-add disk=ssd")
            .dryRun()
            .runs(NodeCommands::runUpdate));
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    var filters = OutputFlags.filters(arguments, FILTERS);
    var nodes = new ArrayList<>(context.get(NodesApi.list().filtered(filters)));
    if (context.api().staleness().isPresent()) {
      nodes.replaceAll(Node::withoutLeader);
    }
    nodes.sort(NodeCommands::byName);
    boolean needsInfo = !nodes.isEmpty() && !arguments.isOn("--quiet");
    var self =
        needsInfo ? Optional.of(context.get(SystemApi.membership())) : Optional.<SwarmInfo>empty();
    OutputFlags.list(context, arguments, NodeRows.listing(nodes, self));
    if (needsInfo) {
      nodes.forEach(node -> warnOfNetworks(context, node));
      nodes.forEach(node -> warnOfResources(context, node));
    }
    return Exit.OK;
  }

  private static void warnOfResources(CommandContext context, Node node) {
    NodeHealth.engineFix(node)
        .ifPresent(fix ->
            context.warn(
                "%s gets no new tasks, because %s; %s"
                    .formatted(node.name(), NodeAbility.of(node).reason(), fix)));
    NodeHealth.resourceProblems(node)
        .forEach(problem -> context.warn(problem.text() + ": " + problem.fix()));
  }

  private static void warnOfNetworks(CommandContext context, Node node) {
    if (NodeHealth.lacksNetworks(node)) {
      var name = node.hostname();
      context.warn(
          "%s takes no tasks with networks: %s"
              .formatted(name, NodeHealth.GET_NETWORKS.formatted(name)));
    }
  }

  /// Written out: comparators made of others are linked again at each start.
  private static int byName(Node a, Node b) {
    int order = NaturalOrder.ORDER.compare(a.hostname(), b.hostname());
    return order == 0 ? a.id().compareTo(b.id()) : order;
  }

  private static Exit runPs(CommandContext context, Arguments arguments) {
    var names = arguments.positionals().isEmpty() ? List.of("self") : arguments.positionals();
    return TaskRows.printEach(context, arguments, names, "node", name -> fetch(context, name).id());
  }

  private static Exit runUpdate(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    var node = fetch(context, name);
    var before = node.spec().role().wire();
    var role = arguments.has("--role") ? arguments.text("--role") : before;
    if (!role.equals("manager") && !role.equals("worker")) {
      throw UserError.usage("invalid role \"" + role + "\"", "use worker or manager");
    }
    var change = new RoleChange(context);
    boolean isNewRole = !role.equals(before);
    var effect = isNewRole ? change.effect(node, role) : "";
    if (arguments.text("--availability").equalsIgnoreCase("drain")) {
      warnOfJobs(context, node);
      new VolumeClient(context).warn(dataOn(context, node).drainEffects());
    }
    change(context, arguments, name, spec -> edited(spec, arguments));
    context.line(name);
    if (isNewRole) {
      change.asked(name, node, role, effect);
    }
    return change.await();
  }

  private static Value edited(Value before, Arguments arguments) {
    var spec = before;
    if (arguments.has("--role")) {
      spec = spec.with("Role", arguments.text("--role"));
    }
    if (arguments.has("--availability")) {
      spec = spec.with("Availability", arguments.text("--availability"));
    }
    return spec.with("Labels", labels(spec.get("Labels"), arguments));
  }

  private static Value labels(Value before, Arguments arguments) {
    var labels = new LinkedHashMap<>(before.fields());
    Environment.toMap(arguments.texts("--label-add"))
        .forEach((key, value) -> labels.put(key, Value.of(value)));
    for (var key : arguments.texts("--label-rm")) {
      if (!labels.containsKey(key)) {
        throw new UserError(
            Exit.FAILED,
            "key " + key + " doesn't exist in node's labels",
            "there are: " + String.join(", ", labels.keySet()));
      }
      labels.remove(key);
    }
    return new Value.Fields(labels);
  }

  private static Exit changeRole(CommandContext context, Arguments arguments, String role) {
    boolean promotes = role.equals("manager");
    var change = new RoleChange(context);
    var asked =
        ForEachName.run(
            context.console(),
            arguments.positionals(),
            name -> {
              var node = fetch(context, name);
              if (node.spec().role().wire().equals(role)) {
                context.line("Node " + name + " is already a " + role + ".");
                return;
              }
              var effect = change.effect(node, role);
              change(context, arguments, name, spec -> spec.with("Role", role));
              context.line(
                  promotes
                      ? "Node " + name + " promoted to a manager in the swarm."
                      : "Manager " + name + " demoted in the swarm.");
              change.asked(name, node, role, effect);
            });
    var done = change.await();
    return asked == Exit.OK ? done : asked;
  }

  private static Exit runRm(CommandContext context, Arguments arguments) {

    return ForEachName.run(
        context.console(),
        arguments.positionals(),
        name -> {
          warnOfRemoval(context, name);
          context.send(NodesApi.remove(name, arguments.isOn("--force")));
          context.line(name);
        });
  }

  private static void warnOfRemoval(CommandContext context, String name) {
    var volumes = new VolumeClient(context);
    volumes
        .nodeToRemove(name)
        .ifPresent(node -> volumes.warn(volumes.onNode(node.id(), node.name()).removalEffects()));
  }

  /// Warns of the jobs that a drain of the node interrupts, and returns the names of their tasks.
  static List<String> warnOfJobs(CommandContext context, Node node) {
    var data = dataOn(context, node);
    var services = data.tasks().isEmpty() ? List.<Service>of() : context.get(ServicesApi.list());
    new VolumeClient(context).warn(data.jobEffects(services));
    return data.jobTasks(services);
  }

  static NodeData dataOn(CommandContext context, Node node) {
    return new VolumeClient(context).onNode(node.id(), node.hostname());
  }

  /// Changes the node's labels or role, and asks first if the leader needs consent for that.
  static void change(
      CommandContext context, Arguments arguments, String name, UnaryOperator<Value> edit) {
    try {
      update(context, name, false, edit);
    } catch (ApiException e) {
      if (Exit.of(e) != Exit.NEEDS_CONFIRMATION) {
        throw e;
      }
      var hint = "first change the service's constraints, or add --yes";
      boolean isDry = arguments.isOn("--dry-run");
      new Danger(ApiException.reason(e), hint)
          .confirm(context, isDry, arguments.isOn("--yes"), "Change " + name + " anyway?");
      update(context, name, true, edit);
    }
  }

  /// A node changes by itself too, as when it comes and goes: then the edit is made on what it has
  /// become.
  static void update(
      CommandContext context, String name, boolean force, UnaryOperator<Value> edit) {
    VersionConflicts.retry(() -> {
      var node = document(context, name);
      long version = node.at("Version.Index").number();
      context.send(
          NodesApi.update(node.get("ID").text(), version, edit.apply(node.get("Spec")), force));
    });
  }

  static Node fetch(CommandContext context, String name) {
    return context.get(NodesApi.get(resolved(context, name)));
  }

  private static Value document(CommandContext context, String name) {
    var document = context.get(NodesApi.get(resolved(context, name)).json());
    if (context.api().staleness().isEmpty()) {
      return document;
    }
    var node = ModelJson.read(Node.class, JsonText.write(document)).withoutLeader();
    return document.with("Status.State", node.status().state().wire());
  }

  /// Replaces `self` by the id of the node whose daemon answers.
  private static String resolved(CommandContext context, String name) {
    if (!name.equals("self")) {
      return name;
    }
    var id = context.get(SystemApi.membership()).nodeId();
    if (id.isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "this node is not part of a swarm",
          "run `skep swarm init` or `skep swarm join`");
    }
    return id;
  }

  /// A node for people, in the layout of Docker's `node inspect --pretty`.
  static final class PrettyNode {
    private PrettyNode() {}

    static String of(Value document) {
      var node = ModelJson.read(Node.class, JsonText.write(document));
      var host = node.description();
      var lines = new Lines();
      lines.add("ID:\t\t\t" + node.id());
      lines.given("Name:\t\t\t", node.spec().name());
      labels(lines, "Labels:", node.spec().labels());
      lines.add("Hostname:              \t" + node.hostname());
      lines.add("Joined at:             \t" + document.get("CreatedAt").text());
      lines.add("Status:");
      lines.add(" State:\t\t\t" + OutputFlags.capital(node.status().state().wire()));
      lines.given(" Message:\t\t", OutputFlags.capital(node.status().message()));
      lines.add(
          " Availability:         \t" + OutputFlags.capital(node.spec().availability().wire()));
      lines.given(" Address:\t\t", node.status().addr());
      node.managerStatus().ifPresent(status -> manager(lines, status));
      lines.add("Platform:");
      lines.add(" Operating System:\t" + host.platform().os());
      lines.add(" Architecture:\t\t" + host.platform().architecture());
      lines.add("Resources:");
      lines.add(" CPUs:\t\t\t" + Cpus.format(host.resources().nanoCpus()));
      lines.add(" Memory:\t\t" + ByteSize.format(host.resources().memoryBytes()));
      var generic = host.resources().generic().stream().map(GenericResource::toString).toList();
      lines.given(" Generic:\t\t", String.join(", ", generic));
      plugins(lines, host.engine().plugins());
      lines.add("Engine Version:\t\t" + host.engine().engineVersion());
      lines.given("skep Version:\t\t", host.skepVersion().orElse(""));
      labels(lines, "Engine Labels:", host.engine().labels());
      host.tlsInfo().ifPresent(tls -> tls(lines, tls));
      return lines.toString();
    }

    private static void manager(Lines lines, ManagerStatus status) {
      lines.add("Manager Status:");
      lines.add(" Address:\t\t" + status.addr());
      lines.add(" Raft Status:\t\t" + OutputFlags.capital(status.reachability().wire()));
      lines.add(" Leader:\t\t" + (status.leader() ? "Yes" : "No"));
      lines.given(" Message:\t\t", status.message());
    }

    private static void plugins(Lines lines, List<Plugin> plugins) {
      if (plugins.isEmpty()) {
        return;
      }
      var byType = new TreeMap<String, String>();
      plugins.forEach(plugin -> byType.merge(plugin.type(), plugin.name(), (a, b) -> a + ", " + b));
      lines.add("Plugins:");
      byType.forEach((type, names) -> lines.add(" " + type + ":\t\t" + names));
    }

    private static void tls(Lines lines, TlsInfo tls) {
      lines.add("TLS Info:");
      lines.add(" TrustRoot:").add(tls.trustRoot().strip());
      lines.given(" Issuer Subject:\t", tls.certIssuerSubject());
      lines.given(" Issuer Public Key:\t", tls.certIssuerPublicKey());
    }

    private static void labels(Lines lines, String title, Map<String, String> labels) {
      if (!labels.isEmpty()) {
        lines.add(title);
        labels.forEach((key, value) -> lines.add(" - " + key + "=" + value));
      }
    }
  }

  /// The rows of `node ls`.
  static final class NodeRows {

    private NodeRows() {}

    /// @param self tells which node is this one and what root the swarm trusts
    static Listing<Node> listing(List<Node> nodes, Optional<SwarmInfo> self) {
      var selfId = self.map(SwarmInfo::nodeId).orElse("");
      var trusted = root(self.flatMap(SwarmInfo::cluster).flatMap(Cluster::tlsInfo));
      return Listing.of(nodes)
          .column("ID", Node::id)
          .column("Hostname", Node::hostname)
          .column("Status", node -> OutputFlags.capital(node.status().state().wire()))
          .column("Availability", node -> OutputFlags.capital(node.spec().availability().wire()))
          .column("ManagerStatus", node -> node.managerStatus().map(NodeRows::manager).orElse(""))
          .column("EngineVersion", node -> node.description().engine().engineVersion())
          .wide("TLSStatus", node -> tlsStatus(root(node.description().tlsInfo()), trusted))
          .wide("SkepVersion", node -> node.description().skepVersion().orElse(""))
          .marked("Self", node -> node.id().equals(selfId))
          .bool("Ready", node -> node.status().state() == NodeState.READY)
          .bool("Manager", node -> node.managerStatus().isPresent())
          .bool("Leader", node -> node.managerStatus().filter(ManagerStatus::leader).isPresent());
    }

    private static String manager(ManagerStatus status) {
      if (status.leader()) {
        return "Leader";
      }
      if (status.voter()) {
        return OutputFlags.capital(status.reachability().wire());
      }
      return status.message().isEmpty() ? "Joining" : "Unreachable";
    }

    private static String root(Optional<TlsInfo> tls) {
      return tls.map(TlsInfo::trustRoot).orElse("");
    }

    private static String tlsStatus(String own, String trusted) {
      if (trusted.isEmpty() || own.isEmpty()) {
        return "Unknown";
      }
      return own.equals(trusted) ? "Ready" : "Needs Rotation";
    }
  }
}
