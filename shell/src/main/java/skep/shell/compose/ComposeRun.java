package skep.shell.compose;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import skep.common.Exit;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.model.ServiceRules;
import skep.model.ServiceSpec.DependencyCondition;
import skep.project.stack.SpecJson;
import skep.project.up.UpOptions.OneOffRun;
import skep.project.up.UpOptions.ServiceOverrides;
import skep.project.up.UpResult;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.project.OneOffs;
import skep.shell.project.UpFlags;
import skep.shell.service.ServiceRun;
import skep.shell.stack.StackDeploy;
import skep.shell.stack.WaitGoal;
import skep.text.Value;

/// `skep compose run`: deploys the dependencies of a service as `up` does, prepares the service
/// itself without deploying it, and runs it once as a job.
final class ComposeRun {
  /// A node may have to pull a large image first.
  private static final Duration START_LIMIT = Duration.ofMinutes(15);

  private ComposeRun() {}

  static Command command() {
    var flags = new ArrayList<>(ComposeExec.PROCESS);
    flags.addAll(
        List.of(
            flag("--build", "", "Build all images, and not only the missing ones"),
            UpFlags.BUILD_ON,
            many("--cap-add", "Add Linux capabilities"),
            many("--cap-drop", "Drop Linux capabilities"),
            UpFlags.IN_PLACE,
            UpFlags.NO_IN_PLACE,
            UpFlags.KEEP_DATA,
            UpFlags.START_EMPTY,
            UpFlags.EMPTY_VOLUME,
            ServiceRun.ENTRYPOINT,
            many("--env-from-file", "Set environment variables from a file"),
            many("--label", "-l", "Set a label of the container"),
            value("--name", "string", "Name of the job; in place, also of its container"),
            UpFlags.NO_BACKUPS,
            flag("--no-deps", "", "Do not start the dependencies"),
            many("--publish", "-p", "Publish a port while the command runs"),
            value("--pull", "string", "Ask registries for newer images (always, missing, never)"),
            flag("--quiet", "-q", "Print no progress"),
            flag("--quiet-build", "", "Show the builder's output only if it fails"),
            flag("--quiet-pull", "", "Show no progress of pulls"),
            flag("--remove-orphans", "", "Remove services that are no longer in the files"),
            flag(
                "--rm",
                "",
                "Remove the container afterwards (the default, except with -d, or in place with --name)"),
            many("--send", "Send this path as it is here, with the files that git does not track"),
            flag("--service-ports", "-P", "Publish the service's ports while the command runs"),
            flag("--use-aliases", "", "Let the service's names lead to the container"),
            many("--volume", "-v", "Mount a volume or path: SOURCE:TARGET[:ro]"),
            StackDeploy.REGISTRY_AUTH,
            flag("--yes", "-y", "Send more than 100MiB of project files without asking")));
    return Command.of("compose run", "Run a command in a new container of a service in the files")
        .takes(new Positionals("SERVICE [COMMAND] [ARG...]", 1, Integer.MAX_VALUE, true))
        .flags(flags)
        .group("Options that answer questions about values", UpFlags.VALUES.toArray(Option[]::new))
        .examples("skep compose run --rm web ./manage.py migrate")
        .deploysProject()
        .secrets("--env")
        .runs(ComposeRun::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var key = arguments.positional(0);
    boolean hasInput = ComposeExec.hasInput(arguments);
    boolean isTty = ComposeExec.isTty(context, arguments);
    var deploy = ComposeDeploy.open(context, arguments, List.of(key));
    boolean isSimulated = (hasInput || isTty) && ServiceRun.hasSimulatedNode(context);
    var oneOff = new OneOffSpec(deploy.stack(), key);
    var earlier = NamedRuns.removedByHand(deploy.stack(), arguments.text("--name"));
    var overrides =
        new ServiceOverrides(
            new TreeMap<>(),
            false,
            Optional.of(new OneOffRun(key, oneOff.mounts())),
            Optional.empty(),
            false);
    Function<UpResult, Exit> goal =
        result -> {
          var specs = result.plan().prepared();
          var stack = deploy.stack().renamed(specs.stack());
          var spec = specs.services().getOrDefault(stack.serviceName(key), Value.nothing());
          var exit =
              deploy.run().await(result, WaitGoal.tasks(service -> isStartEnough(spec, service)));
          if (exit != Exit.OK) {
            return exit;
          }
          var job =
              (stack.name().equals(deploy.stack().name()) ? oneOff : new OneOffSpec(stack, key))
                  .job(specs);
          earlier.ifPresent(id -> OneOffs.delete(context, id));
          return start(context, arguments, job, hasInput && !isSimulated, isTty && !isSimulated);
        };
    var exit = deploy.deploy(deploy.options(List.of(key), overrides), goal);
    if (ComposeArguments.isDry(arguments)) {
      context.warn(
          "would run the command in a new container of " + deploy.stack().serviceName(key));
    }
    return exit;
  }

  private static Exit start(
      CommandContext context, Arguments arguments, Value job, boolean hasInput, boolean isTty) {
    boolean removes = arguments.isOn("--rm");
    if (arguments.isOn("--detach")) {
      return ServiceRun.detached(
          context,
          removes ? SpecJson.withLabel(job, ComposeLabels.AUTO_REMOVE, "true") : job,
          START_LIMIT);
    }
    boolean keeps =
        arguments.has("--name")
            && !removes
            && ServiceRules.directory(job.get("Labels").fields()).isPresent();
    return ServiceRun.attached(context, job, START_LIMIT, hasInput, isTty, keeps);
  }

  /// The leader holds back the other dependents, but knows nothing of the job's conditions.
  private static boolean isStartEnough(Value job, Service service) {
    var condition = job.get("SkepDependsOn").get(service.name());
    return !condition.isPresent()
        || condition.text().equals(DependencyCondition.SERVICE_STARTED.wire());
  }
}
