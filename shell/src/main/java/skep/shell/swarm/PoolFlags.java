package skep.shell.swarm;

import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import skep.client.ApiPath;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.Cluster;
import skep.model.ModelJson;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.text.JsonText;

/// The flags of `swarm update` that change the address pool.
final class PoolFlags {
  private static final String RANGES_FLAG = "--default-addr-pool";
  private static final String SIZE_FLAG = "--default-addr-pool-mask-length";

  static final Option RANGES =
      many(RANGES_FLAG, "Address pool for subnets of new networks in CIDR format");
  static final Option SIZE = value(SIZE_FLAG, "int", "Prefix length of these subnets");

  private PoolFlags() {}

  /// The path of the update with the flags that were given.
  static ApiPath addTo(ApiPath update, Arguments arguments) {
    var path =
        arguments.has(RANGES_FLAG) ? update.with("defaultAddrPool", ranges(arguments)) : update;
    return arguments
        .count(SIZE_FLAG)
        .map(size -> path.with("subnetSize", size.toString()))
        .orElse(path);
  }

  /// @throws UserError when the leader has ignored the flags, as earlier versions do
  static void verify(CommandContext context, Arguments arguments) {
    if (!arguments.has(RANGES_FLAG) && !arguments.has(SIZE_FLAG)) {
      return;
    }
    var swarm = ModelJson.read(Cluster.class, JsonText.write(context.get("swarm")));
    if ((arguments.has(RANGES_FLAG)
            && !String.join(",", swarm.addressPool()).equals(ranges(arguments)))
        || arguments.count(SIZE_FLAG).filter(size -> size != swarm.subnetSize()).isPresent()) {
      throw new UserError(
          Exit.FAILED,
          "the address pool is unchanged: the leader has an earlier version of skep",
          "upgrade the managers with `skep bootstrap apply`, then run this again");
    }
  }

  private static String ranges(Arguments arguments) {
    return String.join(",", arguments.texts(RANGES_FLAG));
  }
}
