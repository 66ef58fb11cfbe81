package skep.shell.swarm;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.UserError;
import skep.protocol.ReaddressRequest;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.CommandContext;

/// `skep swarm readdress`: for changes of addresses that a node cannot find out by itself.
final class ReaddressCommand {
  private ReaddressCommand() {}

  static Command command() {
    return Command.of(
            "swarm readdress", "Change this node's address, or tell it where a manager has moved")
        .flags(
            value(
                "--advertise-addr", "string", "Advertised address (format: <ip|interface>[:port])"),
            value(
                "--data-path-addr",
                "string",
                "Address or interface for traffic of overlay networks"),
            flag("--force", "-f", "Advertise an address at which this manager cannot reach itself"),
            many("--manager", "New address of a manager (format: <host>[:port])"))
        .examples(
            "skep swarm readdress --advertise-addr 203.0.113.11",
            "skep swarm readdress --manager 203.0.113.11")
        .runs(ReaddressCommand::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var request =
        new ReaddressRequest(
            arguments.text("--advertise-addr"),
            arguments.text("--data-path-addr"),
            arguments.texts("--manager"),
            arguments.isOn("--force"));
    if (request.advertiseAddr().isEmpty()
        && request.dataPathAddr().isEmpty()
        && request.managers().isEmpty()) {
      throw UserError.usage(
          "no address was given", "use --advertise-addr, --data-path-addr or --manager");
    }
    context.send(ManagersApi.readdress(request));
    context.line("Addresses updated.");
    return Exit.OK;
  }
}
