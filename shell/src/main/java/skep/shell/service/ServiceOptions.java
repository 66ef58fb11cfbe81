package skep.shell.service;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import skep.shell.command.Command.Option;
import skep.shell.output.OutputFlags;

/// The flags of `service create` and `service update`.
final class ServiceOptions {
  static final String NO_RESOLVE = "--no-resolve-image";
  static final String LACKING_CREATE = "--credential-spec --isolation";
  static final String LACKING_UPDATE = "--credential-spec --isolation --rollback!";

  private static final String BOTH =
      """
      --cap-add list  Add Linux capabilities
      --cap-drop list  Drop Linux capabilities
      --entrypoint command  Overwrite the default ENTRYPOINT of the image
      --health-cmd string  Command to run to check health
      --health-interval duration  Time between running the check
      --health-retries int  Consecutive failures needed to report unhealthy
      --health-start-interval duration  Time between running the check during the start period
      --health-start-period duration  Start period for the container to initialize before counting retries
      --health-timeout duration  Maximum time to allow one check to run
      --log-driver string  Logging driver for service
      --log-opt list  Logging driver options
      --max-concurrent uint  Number of job tasks to run concurrently (default equal to --replicas)
      --no-healthcheck  Disable any container-specified HEALTHCHECK
      --no-resolve-image  Use the tag of the image, without asking its registry for the digest
      --replicas uint  Number of tasks
      --schedule cron  Run as a job at these times ('0 3 * * *', @daily; none removes the schedule)
      --schedule-timezone string  Time zone of the schedule (Europe/Berlin; default UTC)
      --time-limit duration  Stop a scheduled run after this time, and count it as failed (0 removes the limit)
      --volume-writers string  Tasks that may write a volume during an update (one, many; default one)
      --with-registry-auth  Send registry authentication details to swarm agents
      """;

  private ServiceOptions() {}

  static List<Option> create() {
    var options = both();
    options.add(many("--env-file", "Read in a file of environment variables"));
    options.add(
        value(
            "--mode",
            "string",
            "Service mode (replicated, global, replicated-job, global-job; default replicated)"));
    options.add(value("--name", "string", "Service name"));
    for (var list : ListFlag.ALL) {
      options.add(many("--" + list.stem(), letter(list), OutputFlags.capital(list.help())));
    }
    options.sort(Comparator.comparing(Option::name));
    return options;
  }

  static List<Option> update() {
    var options = both();
    options.add(value("--args", "command", "Service command args"));
    options.add(flag("--force", "", "Force update even if no changes require it"));
    options.add(value("--image", "string", "Service image tag"));
    for (var list : ListFlag.ALL) {
      options.add(many("--" + list.stem() + "-add", "Add or update a " + list.help()));
      options.add(many("--" + list.stem() + "-rm", "Remove a " + list.help()));
    }
    options.sort(Comparator.comparing(Option::name));
    return options;
  }

  /// Flags that creating and updating share.
  private static List<Option> both() {
    var options = new ArrayList<Option>();
    for (var line : BOTH.split("\n")) {
      options.add(Option.of(line));
    }
    options.addAll(List.of(ConvergenceWait.DETACH, ConvergenceWait.QUIET, ConvergenceWait.TIMEOUT));
    for (var scalars : List.of(ScalarFlag.ALL, ScalarFlag.UPDATE, ScalarFlag.ROLLBACK)) {
      scalars.forEach(scalar -> options.add(scalar.option()));
    }
    return options;
  }

  private static String letter(ListFlag list) {
    return switch (list.stem()) {
      case "env" -> "-e";
      case "label" -> "-l";
      case "publish" -> "-p";
      default -> "";
    };
  }
}
