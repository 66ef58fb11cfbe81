package skep.shell.swarm;

import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.util.Optional;
import skep.common.SpecUpdate;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;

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

  private static String ranges(Arguments arguments) {
    return String.join(",", arguments.texts(RANGES_FLAG));
  }
}
