package skep.shell.network;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.NetworksApi;
import skep.common.UserError;
import skep.health.NaturalOrder;
import skep.model.Fields;
import skep.model.IpRange;
import skep.protocol.NetworkRequests.NetworkResource;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.flags.Environment;
import skep.shell.format.Listing;
import skep.shell.names.ForEachName;
import skep.shell.output.OutputFlags;
import skep.text.JsonText;
import skep.text.Value;

/// `skep network ...`.
public final class NetworkCommands {
  private static final List<String> FILTERS =
      List.of("dangling", "driver", "id", "label", "name", "scope", "type");
  private static final Positionals CONTAINER = new Positionals("NETWORK CONTAINER", 2, 2, false);

  private NetworkCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("network connect", "Connect a container of this node to a network")
            .takes(CONTAINER)
            .flags(
                many("--alias", "Add network-scoped alias for the container"),
                value("--ip", "", "string", "IPv4 address, of this node's part of the network"),
                value("--ip6", "", "string", "IPv6 address"))
            .lacks("--driver-opt --gw-priority --link --link-local-ip")
            .examples("skep network connect tools psql", "skep network connect --alias db tools pg")
            .changesProject()
            .runs(NetworkCommands::runConnect),
        Command.of("network create", "Create a network for services on any host")
            .takes(Positionals.one("NETWORK"))
            .flags(
                flag("--attachable", "", "Enable manual container attachment"),
                value("--driver", "-d", "string", "Driver of the network (only overlay)"),
                many("--gateway", "IPv4 or IPv6 gateway of a subnet"),
                flag("--internal", "", "Restrict external access to the network"),
                many("--ip-range", "Allocate addresses from a part of a subnet"),
                flag("--ipv6", "", "Enable IPv6 networking"),
                many("--label", "Set metadata on a network"),
                many("--opt", "-o", "Set driver options, as in com.docker.network.driver.mtu=1400"),
                many("--subnet", "Subnet in CIDR format (default: a free one of the swarm's pool)"))
            .lacks(
                "--aux-address --config-from --config-only! --ingress! --ipam-driver --ipam-opt"
                    + " --scope")
            .examples("skep network create app", "skep network create --subnet 10.9.0.0/24 app")
            .dryRun()
            .runs(NetworkCommands::runCreate),
        Command.of("network disconnect", "Disconnect a container of this node from a network")
            .takes(CONTAINER)
            .flags(flag("--force", "-f", "Force the container to disconnect from a network"))
            .examples("skep network disconnect tools psql")
            .changesProject()
            .runs(NetworkCommands::runDisconnect),
        Command.of("network inspect", "Display detailed information on one or more networks")
            .takes(Positionals.some("NETWORK [NETWORK...]"))
            .flags(
                OutputFlags.INSPECT_FORMAT,
                flag("--verbose", "-v", "Show services and tasks in the network"))
            .examples("skep network inspect app", "skep network inspect -v app")
            .reads()
            .runs(NetworkCommands::runInspect),
        Command.of("network ls", "List networks")
            .flags(OutputFlags.FILTER, OutputFlags.FORMAT, OutputFlags.NO_TRUNC, OutputFlags.QUIET)
            .examples("skep network ls", "skep network ls --filter dangling=true -q")
            .reads()
            .runs(NetworkCommands::runLs),
        Command.of("network prune", "Remove all networks that no service uses")
            .flags(
                many("--filter", "Remove only those with a label, as in label=stage=test"),
                flag("--force", "-f", "Accepted as in Docker: nothing is asked"))
            .examples("skep network prune", "skep network prune --filter label=stage=test")
            .runs(NetworkCommands::runPrune),
        Command.of("network rm", "Remove one or more networks")
            .takes(Positionals.some("NETWORK [NETWORK...]"))
            .flags(flag("--force", "-f", "Do not error if the network does not exist"))
            .examples("skep network rm app")
            .dryRunEach()
            .runs(NetworkCommands::runRm));
  }

  private static Exit runCreate(CommandContext context, Arguments arguments) {
    var driver = arguments.text("--driver");
    var body =
        Value.noFields()
            .with("Name", Value.of(arguments.positional(0)))
            .with("Driver", Value.of(driver.isEmpty() ? "overlay" : driver))
            .with("Attachable", Value.of(arguments.isOn("--attachable")))
            .with("Internal", Value.of(arguments.isOn("--internal")))
            .with("EnableIPv6", Value.of(arguments.isOn("--ipv6")))
            .with("IPAM.Config", new Value.Items(subnets(arguments)))
            .with("Options", map(arguments.texts("--opt")))
            .with("Labels", map(arguments.texts("--label")));
    var created = context.send(NetworksApi.create(body));
    context.line(created.id());
    if (!Fields.text(created.warning()).isEmpty()) {
      context.warn(created.warning());
    }
    return Exit.OK;
  }

  private static Exit runConnect(CommandContext context, Arguments arguments) {
    var aliases = arguments.texts("--alias").stream().<Value>map(Value::of).toList();
    context.send(
        NetworksApi.connect(
            arguments.positional(0),
            Value.noFields()
                .with("Container", Value.of(arguments.positional(1)))
                .with("EndpointConfig.Aliases", new Value.Items(aliases))
                .with("EndpointConfig.IPAMConfig.IPv4Address", Value.of(arguments.text("--ip")))
                .with("EndpointConfig.IPAMConfig.IPv6Address", Value.of(arguments.text("--ip6")))));
    return Exit.OK;
  }

  private static Exit runDisconnect(CommandContext context, Arguments arguments) {
    context.send(
        NetworksApi.disconnect(
            arguments.positional(0),
            Value.noFields()
                .with("Container", Value.of(arguments.positional(1)))
                .with("Force", Value.of(arguments.isOn("--force")))));
    return Exit.OK;
  }

  private static Value map(List<String> texts) {
    var fields = new LinkedHashMap<String, Value>();
    Environment.toMap(texts).forEach((key, value) -> fields.put(key, Value.of(value)));
    return new Value.Fields(fields);
  }

  /// Each range and gateway belongs to the subnet that contains it.
  private static List<Value> subnets(Arguments arguments) {
    var subnets = new ArrayList<Value>();
    for (var subnet : arguments.texts("--subnet")) {
      subnets.add(Value.noFields().with("Subnet", Value.of(subnet)));
    }
    place(subnets, "IPRange", "range", arguments.texts("--ip-range"));
    place(subnets, "Gateway", "gateway", arguments.texts("--gateway"));
    return subnets;
  }

  private static void place(List<Value> subnets, String field, String what, List<String> given) {
    if (!given.isEmpty() && subnets.isEmpty()) {
      throw UserError.usage("every ip-range or gateway must have a corresponding subnet", "");
    }
    for (var text : given) {
      int found = 0;
      while (found < subnets.size() && !isIn(subnets.get(found).get("Subnet").text(), text)) {
        found++;
      }
      if (found == subnets.size()) {
        throw UserError.usage("no matching subnet for %s %s".formatted(what, text), "");
      }
      subnets.set(found, subnets.get(found).with(field, Value.of(text)));
    }
  }

  private static boolean isIn(String subnet, String text) {
    var range = IpRange.parse(text);
    return IpRange.parse(subnet).filter(s -> range.filter(s::overlaps).isPresent()).isPresent();
  }

  private static Exit runInspect(CommandContext context, Arguments arguments) {

    return OutputFlags.inspect(
        context,
        arguments,
        NetworkResource.class,
        name -> context.get(NetworksApi.inspect(name, arguments.isOn("--verbose"))),
        JsonText::write);
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    var filters = OutputFlags.filters(arguments, FILTERS);
    var networks = new ArrayList<>(context.get(NetworksApi.resources().filtered(filters)));
    networks.sort((a, b) -> NaturalOrder.ORDER.compare(a.name(), b.name()));
    boolean isWhole = arguments.isOn("--no-trunc");
    var listing =
        Listing.of(networks)
            .column(
                "ID",
                "NETWORK ID",
                network -> isWhole ? network.id() : OutputFlags.shortId(network.id()))
            .column("Name", NetworkResource::name)
            .column("Driver", NetworkResource::driver)
            .column("Scope", NetworkResource::scope);
    OutputFlags.list(context, arguments, listing);
    return Exit.OK;
  }

  private static Exit runPrune(CommandContext context, Arguments arguments) {
    var filters = OutputFlags.filters(arguments, List.of("label"));
    var deleted = context.send(NetworksApi.prune(filters)).deleted();
    if (!deleted.isEmpty()) {
      context.line("Deleted Networks:");
      deleted.forEach(context::line);
    }
    return Exit.OK;
  }

  private static Exit runRm(CommandContext context, Arguments arguments) {
    return ForEachName.run(
        context.console(),
        arguments.positionals(),
        name -> {
          try {
            context.send(NetworksApi.remove(name));
          } catch (ApiException e) {
            if (!arguments.isOn("--force") || e.status() != 404) {
              throw e;
            }
            return;
          }
          context.line(name);
        });
  }
}
