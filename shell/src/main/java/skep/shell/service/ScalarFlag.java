package skep.shell.service;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.spec.ContainerOption;
import skep.spec.ServiceParts;
import skep.text.Value;

/// A flag that sets one field of a service spec, when creating and when updating.
///
/// @param path of the field in a service spec
/// @param parser text to JSON; throws `IllegalArgumentException` in Docker's words
record ScalarFlag(Option option, String path, Function<String, Value> parser) {
  /// Flag with its type, path and help, with two spaces between. A `word` is one of those that the
  /// help has in parentheses.
  private static final List<ScalarFlag> DOCKERS =
      rows(
          """
          --endpoint-mode word  EndpointSpec.Mode  Endpoint mode (vip, dnsrr; default vip)
          --hostname string  TaskTemplate.ContainerSpec.Hostname  Container hostname
          --init  TaskTemplate.ContainerSpec.Init  Use an init inside each container
          --limit-cpu decimal  TaskTemplate.Resources.Limits.NanoCPUs  Limit CPUs
          --limit-memory bytes  TaskTemplate.Resources.Limits.MemoryBytes  Limit Memory
          --limit-pids int  TaskTemplate.Resources.Limits.Pids  Limit maximum number of processes (default 0 = unlimited)
          --read-only  TaskTemplate.ContainerSpec.ReadOnly  Mount the container's root filesystem as read only
          --replicas-max-per-node uint  TaskTemplate.Placement.MaxReplicas  Maximum number of tasks per node (default 0 = unlimited)
          --reserve-cpu decimal  TaskTemplate.Resources.Reservations.NanoCPUs  Reserve CPUs
          --reserve-memory bytes  TaskTemplate.Resources.Reservations.MemoryBytes  Reserve Memory
          --restart-condition word  TaskTemplate.RestartPolicy.Condition  Restart when condition is met (none, on-failure, any; default any)
          --restart-delay duration  TaskTemplate.RestartPolicy.Delay  Delay between restart attempts (default 5s)
          --restart-max-attempts uint  TaskTemplate.RestartPolicy.MaxAttempts  Maximum number of restarts before giving up
          --restart-window duration  TaskTemplate.RestartPolicy.Window  Window used to evaluate the restart policy
          --stop-grace-period duration  TaskTemplate.ContainerSpec.StopGracePeriod  Time to wait before force killing a container (default 10s)
          --stop-signal string  TaskTemplate.ContainerSpec.StopSignal  Signal to stop the container
          --tty -t  TaskTemplate.ContainerSpec.TTY  Allocate a pseudo-TTY
          --user -u string  TaskTemplate.ContainerSpec.User  Username or UID (format: <name|uid>[:<group|gid>])
          --workdir -w string  TaskTemplate.ContainerSpec.Dir  Working directory inside the container
          --memory-swappiness uint  TaskTemplate.Resources.MemorySwappiness  Tune memory swappiness (0-100)
          --oom-score-adj int64  TaskTemplate.ContainerSpec.OomScoreAdj  Tune host's OOM preferences (-1000 to 1000)
          """);

  private static final ScalarFlag SWAP =
      new ScalarFlag(
          Option.of("--memory-swap bytes  Swap Bytes (-1 for unlimited)"),
          "TaskTemplate.Resources.SwapBytes",
          text -> text.equals("-1") ? Value.of(-1) : ServiceParts.size(text));

  static final List<ScalarFlag> ALL =
      Stream.of(
              DOCKERS.stream(),
              Stream.of(SWAP),
              ContainerOption.ALL.stream()
                  .filter(option -> !option.form().isList())
                  .map(ScalarFlag::of))
          .flatMap(flags -> flags)
          .toList();

  private static ScalarFlag of(ContainerOption option) {
    var type =
        switch (option.form()) {
          case FLAG -> "";
          case COUNT -> " uint";
          case BYTES -> " bytes";
          default -> " string";
        };
    return new ScalarFlag(
        Option.of(option.flag() + type + "  " + option.help()),
        ListFlag.OPTIONS + option.field(),
        option::parse);
  }

  static final List<ScalarFlag> UPDATE =
      rows(
          """
          --update-delay duration  UpdateConfig.Delay  Delay between task updates (default 0s)
          --update-failure-action word  UpdateConfig.FailureAction  Action on update failure (pause, continue, rollback; default pause)
          --update-max-failure-ratio float  UpdateConfig.MaxFailureRatio  Failure rate to tolerate during an update
          --update-monitor duration  UpdateConfig.Monitor  Duration after each task update to monitor for failure (default 5s); \
          also how long this command watches that tasks stay up (1s when not set)
          --update-order word  UpdateConfig.Order  Update order (start-first, stop-first; default stop-first)
          --update-parallelism uint  UpdateConfig.Parallelism  Maximum number of tasks updated simultaneously (0 = all at once, default 1)
          """);

  static final List<ScalarFlag> ROLLBACK =
      rows(
          """
          --rollback-delay duration  RollbackConfig.Delay  Delay between task rollbacks (default 0s)
          --rollback-failure-action word  RollbackConfig.FailureAction  Action on rollback failure (pause, continue; default pause)
          --rollback-max-failure-ratio float  RollbackConfig.MaxFailureRatio  Failure rate to tolerate during a rollback
          --rollback-monitor duration  RollbackConfig.Monitor  Duration after each task rollback to monitor for failure (default 5s)
          --rollback-order word  RollbackConfig.Order  Rollback order (start-first, stop-first; default stop-first)
          --rollback-parallelism uint  RollbackConfig.Parallelism  Maximum number of tasks rolled back simultaneously (0 = all at once, default 1)
          """);

  private static List<ScalarFlag> rows(String text) {
    var flags = new ArrayList<ScalarFlag>();
    for (var row : text.split("\n")) {
      var cells = row.split("  ");
      var option = Option.of(cells[0].replace(" word", " string") + "  " + cells[2]);
      boolean isWord = cells[0].endsWith(" word");
      flags.add(new ScalarFlag(option, cells[1], isWord ? oneOf(cells[2]) : parser(option)));
    }
    return flags;
  }

  private static Function<String, Value> parser(Option option) {
    return switch (option.type()) {
      case "" -> text -> Value.of(text.equals("true"));
      case "bytes" -> ServiceParts::memory;
      case "decimal" -> ServiceParts::cpus;
      case "duration" -> ServiceParts::duration;
      case "float" -> ScalarFlag::ratio;
      case "int", "uint" -> ScalarFlag::count;
      case "int64" -> ScalarFlag::number;
      default -> Value::of;
    };
  }

  /// The spec with this flag's value, when it was given.
  Value edit(Value spec, Arguments arguments) {
    return arguments
        .parsed(option.name(), parser)
        .map(given -> spec.with(path, given))
        .orElse(spec);
  }

  private static Value number(String text) {
    try {
      return Value.of(Long.parseLong(text));
    } catch (NumberFormatException _) {
      throw new IllegalArgumentException("not a whole number");
    }
  }

  static Value count(String text) {
    try {
      return Value.of(Long.parseUnsignedLong(text));
    } catch (NumberFormatException _) {
      throw new IllegalArgumentException("not a whole number of 0 or more");
    }
  }

  private static Function<String, Value> oneOf(String help) {
    var words = help.substring(help.indexOf('(') + 1, help.indexOf(';')).split(", ");
    return text -> {
      if (!List.of(words).contains(text.toLowerCase(Locale.ROOT))) {
        throw new IllegalArgumentException("must be one of " + String.join(", ", words));
      }
      return Value.of(text.toLowerCase(Locale.ROOT));
    };
  }

  private static Value ratio(String text) {
    try {
      double ratio = Double.parseDouble(text);
      if (ratio >= 0 && ratio <= 1) {
        return Value.of(ratio);
      }
    } catch (NumberFormatException _) {
      // reported below, with those out of range
    }
    throw new IllegalArgumentException(
        "update-maxfailureratio cannot be less than 0 or bigger than 1");
  }
}
