package skep.shell.node;

import static skep.shell.kit.Command.Option.flag;
import static skep.shell.kit.Command.Option.many;
import static skep.shell.kit.Command.Option.value;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import skep.client.ApiPath;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.VersionConflicts;
import skep.model.ModelJson;
import skep.model.Node;
import skep.project.volume.VolumeClient;
import skep.shell.flags.Environment;
import skep.shell.format.Listing;
import skep.shell.format.TextTable.Lines;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command;
import skep.shell.kit.Command.Positionals;
import skep.shell.kit.CommandContext;
import skep.shell.kit.ForEachName;
import skep.shell.kit.OutputFlags;
import skep.shell.kit.TaskRows;
import skep.spec.ServiceParts;
import skep.text.ByteSize;
import skep.text.Cpus;
import skep.text.JsonText;
import skep.text.Value;
import skep.view.NaturalOrder;
import skep.view.NodeData;
import skep.view.NodeHealth;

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
            .examples("skep node demote n2", "skep node rm --force n2", "skep swarm ca --rotate")
            .dryRunEach()
            .runs((context, arguments) -> changeRole(context, arguments, "worker")),
        NodeDf.command(),
        Command.of("node inspect", "Display detailed information on one or more nodes")
            .takes(Positionals.some("self|NODE [NODE...]"))
            .flags(OutputFlags.INSPECT_FORMAT, OutputFlags.PRETTY)
            .examples("skep node inspect self --pretty")
            .reads()
            .runs(OutputFlags.inspecting(Node.class, NodeCommands::fetch, PrettyNode::of)),
        Command.of("node ls", "List nodes in the swarm")
            .flags(OutputFlags.LIST)
            .examples("skep node ls", "skep node ls --filter role=manager -q")
            .reads()
            .runs(NodeCommands::runLs),
        Command.of("node promote", "Promote one or more nodes to manager in the swarm")
            .takes(Positionals.some("NODE [NODE...]"))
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
                value("--role", "string", "Role of the node (worker, manager)"))
            .examples(
                "skep node update n1 --availability drain",
                "skep node update n1 --label-add disk=ssd")
            .dryRun()
            .runs(NodeCommands::runUpdate));
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    var path = OutputFlags.filtered(ApiPath.of("nodes"), arguments, FILTERS);
    var nodes = new ArrayList<>(context.get(path).items());
    nodes.sort(NodeCommands::byName);
    boolean needsInfo = !nodes.isEmpty() && !arguments.isOn("--quiet");
    var info = needsInfo ? context.get("info") : Value.noFields();
    OutputFlags.list(context, arguments, NodeRows.listing(nodes, info.get("Swarm")));
    if (needsInfo) {
      nodes.forEach(node -> warnOfNetworks(context, node));
      nodes.forEach(node -> warnOfResources(context, node));
    }
    return Exit.OK;
  }

  private static void warnOfResources(CommandContext context, Value node) {
    NodeHealth.resourceProblems(ModelJson.read(Node.class, JsonText.write(node)))
        .forEach(problem -> context.warn(problem.text() + ": " + problem.fix()));
  }

  /// Read without the model, which this command does not load otherwise.
  private static void warnOfNetworks(CommandContext context, Value node) {
    var level = node.at("Description.SkepLevel").text();
    boolean knowsNetworks = !level.isEmpty() && !level.equals("0");
    if (knowsNetworks && node.at("Description.SkepDataPath.MTU").text().isEmpty()) {
      var name = NodeRows.hostname(node);
      context.warn(
          "%s takes no tasks with networks: %s"
              .formatted(name, NodeHealth.GET_NETWORKS.formatted(name)));
    }
  }

  /// Written out: comparators made of others are linked again at each start.
  private static int byName(Value a, Value b) {
    int order = NaturalOrder.ORDER.compare(NodeRows.hostname(a), NodeRows.hostname(b));
    return order == 0 ? a.get("ID").text().compareTo(b.get("ID").text()) : order;
  }

  private static Exit runPs(CommandContext context, Arguments arguments) {
    var names = arguments.positionals().isEmpty() ? List.of("self") : arguments.positionals();
    return TaskRows.printEach(
        context, arguments, names, "node", name -> fetch(context, name).get("ID").text());
  }

  private static Exit runUpdate(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    var node = fetch(context, name);
    var before = node.at("Spec.Role").text();
    var role = arguments.has("--role") ? arguments.text("--role") : before;
    if (!role.equals("manager") && !role.equals("worker")) {
      throw UserError.usage("invalid role \"" + role + "\"", "use worker or manager");
    }
    var change = new RoleChange(context);
    boolean isNewRole = !role.equals(before);
    var effect = isNewRole ? change.effect(node, role) : "";
    if (arguments.text("--availability").equalsIgnoreCase("drain")) {
      new VolumeClient(context).warn(dataOn(context, node).drainEffects());
    }
    update(context, name, spec -> edited(spec, arguments));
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
              if (node.at("Spec.Role").text().equals(role)) {
                context.line("Node " + name + " is already a " + role + ".");
                return;
              }
              var effect = change.effect(node, role);
              update(context, name, spec -> spec.with("Role", role));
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
    var force = Boolean.toString(arguments.isOn("--force"));
    return ForEachName.run(
        context.console(),
        arguments.positionals(),
        name -> {
          warnOfRemoval(context, name);
          context.api().delete(ApiPath.of("nodes", name).with("force", force));
          context.line(name);
        });
  }

  private static void warnOfRemoval(CommandContext context, String name) {
    var volumes = new VolumeClient(context);
    volumes
        .nodeToRemove(name)
        .ifPresent(node -> volumes.warn(volumes.onNode(node.id(), node.name()).removalEffects()));
  }

  static NodeData dataOn(CommandContext context, Value node) {
    return new VolumeClient(context).onNode(node.get("ID").text(), NodeRows.hostname(node));
  }

  /// A node changes by itself too, as when it comes and goes: then the edit is made on what it has
  /// become.
  static void update(CommandContext context, String name, UnaryOperator<Value> edit) {
    VersionConflicts.retry(
        () -> {
          var node = fetch(context, name);
          var path =
              ApiPath.of("nodes", node.get("ID").text(), "update")
                  .with("version", node.at("Version.Index").text());
          context.api().post(path, JsonText.write(edit.apply(node.get("Spec"))));
        });
  }

  /// The node's document; `self` is the one whose daemon answers.
  static Value fetch(CommandContext context, String name) {
    var id = name;
    if (name.equals("self")) {
      id = context.get("info").at("Swarm.NodeID").text();
      if (id.isEmpty()) {
        throw new UserError(
            Exit.FAILED,
            "this node is not part of a swarm",
            "run `skep swarm init` or `skep swarm join`");
      }
    }
    return context.get("nodes", id);
  }

  /// A node for people, in the layout of Docker's `node inspect --pretty`.
  static final class PrettyNode {
    private PrettyNode() {}

    static String of(Value node) {
      var lines = new Lines();
      lines.add("ID:\t\t\t" + node.get("ID").text());
      lines.given("Name:\t\t\t", node.at("Spec.Name").text());
      labels(lines, "Labels:", node.at("Spec.Labels"));
      lines.add("Hostname:              \t" + node.at("Description.Hostname").text());
      lines.add("Joined at:             \t" + node.get("CreatedAt").text());
      lines.add("Status:");
      lines.add(" State:\t\t\t" + OutputFlags.capital(node.at("Status.State").text()));
      lines.given(" Message:\t\t", OutputFlags.capital(node.at("Status.Message").text()));
      lines.add(
          " Availability:         \t" + OutputFlags.capital(node.at("Spec.Availability").text()));
      lines.given(" Address:\t\t", node.at("Status.Addr").text());
      manager(lines, node.get("ManagerStatus"));
      lines.add("Platform:");
      lines.add(" Operating System:\t" + node.at("Description.Platform.OS").text());
      lines.add(" Architecture:\t\t" + node.at("Description.Platform.Architecture").text());
      lines.add("Resources:");
      lines.add(" CPUs:\t\t\t" + Cpus.format(node.at("Description.Resources.NanoCPUs").number()));
      long memory = node.at("Description.Resources.MemoryBytes").number();
      lines.add(" Memory:\t\t" + ByteSize.format(memory));
      lines.given(
          " Generic:\t\t",
          ServiceParts.genericResources(node.at("Description.Resources.GenericResources")));
      plugins(lines, node.at("Description.Engine.Plugins"));
      lines.add("Engine Version:\t\t" + node.at("Description.Engine.EngineVersion").text());
      lines.given("skep Version:\t\t", node.at("Description.SkepVersion").text());
      labels(lines, "Engine Labels:", node.at("Description.Engine.Labels"));
      tls(lines, node.at("Description.TLSInfo"));
      return lines.toString();
    }

    private static void manager(Lines lines, Value status) {
      if (!status.isPresent()) {
        return;
      }
      lines.add("Manager Status:");
      lines.add(" Address:\t\t" + status.get("Addr").text());
      lines.add(" Raft Status:\t\t" + OutputFlags.capital(status.get("Reachability").text()));
      lines.add(" Leader:\t\t" + (status.get("Leader").isTrue() ? "Yes" : "No"));
      lines.given(" Message:\t\t", status.get("Message").text());
    }

    private static void plugins(Lines lines, Value plugins) {
      if (!plugins.isTrue()) {
        return;
      }
      var byType = new TreeMap<String, String>();
      for (var plugin : plugins.items()) {
        byType.merge(plugin.get("Type").text(), plugin.get("Name").text(), (a, b) -> a + ", " + b);
      }
      lines.add("Plugins:");
      byType.forEach((type, names) -> lines.add(" " + type + ":\t\t" + names));
    }

    private static void tls(Lines lines, Value tls) {
      if (!tls.isPresent()) {
        return;
      }
      lines.add("TLS Info:");
      lines.add(" TrustRoot:").add(tls.get("TrustRoot").text().strip());
      lines.given(" Issuer Subject:\t", tls.get("CertIssuerSubject").text());
      lines.given(" Issuer Public Key:\t", tls.get("CertIssuerPublicKey").text());
    }

    private static void labels(Lines lines, String title, Value labels) {
      if (!labels.isTrue()) {
        return;
      }
      lines.add(title);
      new TreeMap<>(labels.fields())
          .forEach((key, value) -> lines.add(" - " + key + "=" + value.text()));
    }
  }

  /// The rows of `node ls`.
  static final class NodeRows {

    private NodeRows() {}

    /// @param nodes as the API gives them; read without the model, whose adapters take longer to
    ///   make than all the rest of a command
    /// @param swarm `Swarm` of `/info`: tells which node is this one and what root the swarm trusts
    static Listing<Value> listing(List<Value> nodes, Value swarm) {
      return Listing.of(nodes)
          .column("ID", node -> node.get("ID").text())
          .column("Hostname", node -> hostname(node))
          .column(
              "Status", node -> OutputFlags.capital(or(node.at("Status.State").text(), "unknown")))
          .column(
              "Availability",
              node -> OutputFlags.capital(or(node.at("Spec.Availability").text(), "active")))
          .column("ManagerStatus", node -> managerStatus(node.get("ManagerStatus")))
          .column("EngineVersion", node -> node.at("Description.Engine.EngineVersion").text())
          .wide("TLSStatus", node -> tlsStatus(node, swarm))
          .wide("SkepVersion", node -> node.at("Description.SkepVersion").text())
          .marked("Self", node -> swarm.get("NodeID").text().equals(node.get("ID").text()));
    }

    static String hostname(Value node) {
      return node.at("Description.Hostname").text();
    }

    private static String or(String text, String usual) {
      return text.isEmpty() ? usual : text;
    }

    private static String managerStatus(Value status) {
      if (!status.isPresent()) {
        return "";
      }
      if (status.get("Leader").isTrue()) {
        return "Leader";
      }
      if (status.get("Voter").isTrue()) {
        return OutputFlags.capital(or(status.get("Reachability").text(), "unknown"));
      }
      return status.get("Message").text().isEmpty() ? "Joining" : "Unreachable";
    }

    private static String tlsStatus(Value node, Value swarm) {
      var trusted = swarm.at("Cluster.TLSInfo.TrustRoot").text();
      var own = node.at("Description.TLSInfo.TrustRoot").text();
      if (trusted.isEmpty() || own.isEmpty()) {
        return "Unknown";
      }
      return own.equals(trusted) ? "Ready" : "Needs Rotation";
    }
  }
}
