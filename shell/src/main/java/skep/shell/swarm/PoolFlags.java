package skep.shell.swarm;

import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.util.Optional;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.SpecUpdate;
import skep.common.UserError;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;

/// The flags of `swarm update` that change the address pool.
final class PoolFlags {
  private static final String RANGES_FLAG = "--default-addr-pool";
  private static final String SIZE_FLAG = "--default-addr-pool-mask-length";

  static final Option RANGES =
      many(RANGES_FLAG, "Address pool for subnets of new networks in CIDR format");
  static final Option SIZE = value(SIZE_FLAG, "int", "Prefix length of these subnets");

  private PoolFlags() {}

  /// The update with the flags that were given.
  static SpecUpdate addTo(SpecUpdate update, Arguments arguments) {
    return update.withAddressPool(
        arguments.has(RANGES_FLAG) ? Optional.of(ranges(arguments)) : Optional.empty(),
        arguments.count(SIZE_FLAG));
  }

  /// @throws UserError when the leader has ignored the flags, as earlier versions do
  static void verify(CommandContext context, Arguments arguments) {
    if (!arguments.has(RANGES_FLAG) && !arguments.has(SIZE_FLAG)) {
      return;
    }
    var swarm = context.get(ManagersApi.swarm());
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
