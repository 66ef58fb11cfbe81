package skep.shell.compose;

import static java.util.stream.Collectors.joining;
import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.Service;
import skep.project.up.UpOptions.ServiceOverrides;
import skep.project.up.UpResult;
import skep.project.volume.VolumeClient;
import skep.protocol.model.VolumeInfo;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.project.UpCommand;
import skep.shell.project.UpFlags;
import skep.shell.stack.WaitGoal;

/// `skep compose up`.
final class ComposeUp {
  private static final String RENEW = "--renew-anon-volumes";

  /// Flags that exclude each other: the first of each list, and any of the rest.
  private static final List<List<String>> CONFLICTS =
      List.of(
          List.of("--no-recreate", "--force-recreate", "--always-recreate-deps", RENEW),
          List.of("--no-start", "--wait", "--canary", "--exit-code-from"),
          List.of("--attach", "--attach-dependencies"),
          List.of("--abort-on-container-failure", "--abort-on-container-exit"),
          List.of(
              "--detach",
              "--abort-on-container-exit",
              "--abort-on-container-failure",
              "--exit-code-from",
              "--attach",
              "--attach-dependencies"),
          List.of(
              "--wait",
              "--abort-on-container-exit",
              "--abort-on-container-failure",
              "--exit-code-from",
              "--attach",
              "--attach-dependencies"));

  /// The flags that have an effect only if `up` stays attached to the containers.
  private static final List<String> ATTACHED =
      List.of(
          "--abort-on-container-exit",
          "--abort-on-container-failure",
          "--attach",
          "--attach-dependencies",
          "--exit-code-from",
          "--no-attach",
          ComposeLogs.NO_PREFIX.name(),
          "--timestamps");

  private ComposeUp() {}

  /// Returns a command's `own` flags, and the other flags of `skep up` except those in `without`.
  static List<Option> withFlagsOfUp(List<Option> own, List<String> without) {
    var all = new ArrayList<>(UpCommand.command().options());
    all.removeIf(flag ->
        without.contains(flag.name())
            || own.stream().anyMatch(other -> other.name().equals(flag.name())));
    all.addAll(own);
    return all;
  }

  static Command command() {
    return Command.of("compose up", "Deploy the project, and follow its logs")
        .takes(Positionals.any("[SERVICE...]"))
        .flags(
            withFlagsOfUp(
                List.of(
                    flag("--abort-on-container-exit", "", "Stop all when a container exits"),
                    flag("--abort-on-container-failure", "", "Stop all when a container fails"),
                    flag("--always-recreate-deps", "", "With --force-recreate: dependencies too"),
                    many("--attach", "Follow only the logs of this service"),
                    flag("--attach-dependencies", "", "Follow the logs of dependencies too"),
                    flag("--build", "", "Build all images, and not only the missing ones"),
                    flag("--detach", "-d", "Exit when the containers have started"),
                    value(
                        "--exit-code-from",
                        "string",
                        "Stop all when a container exits, and exit with this service's code"),
                    flag("--menu", "", "Only --menu=false: there is no menu"),
                    many("--no-attach", "Do not follow the logs of this service"),
                    ComposeLogs.NO_COLOR,
                    ComposeLogs.NO_PREFIX,
                    flag(
                        "--no-recreate", "", "Leave deployed services as they are, but start them"),
                    flag("--no-start", "", "Create the containers, and start none"),
                    flag(RENEW, "-V", "As --force-recreate; refused if an anonymous volume exists"),
                    flag("--quiet-build", "", "Show the builder's output only if it fails"),
                    flag("--quiet-pull", "", "Show no progress of pulls"),
                    many("--scale", "Replicas of a service, until the next up: SERVICE=NUMBER"),
                    ComposeArguments.STOP_TIMEOUT,
                    flag("--timestamps", "", "Show timestamps"),
                    flag("--wait", "", "Exit when the services run and are healthy"),
                    ComposeArguments.WAIT_TIMEOUT),
                List.of("--no-wait", "--quiet")))
        .refuses("--watch! -w!", "run `skep compose up -d --build` after a change")
        .examples("skep compose up -d", "skep compose up -d --wait --scale worker=3")
        .deploysProject()
        .runs(ComposeUp::run);
  }

  static Command scaleCommand() {
    return Command.of("compose scale", "Deploy services with these numbers of replicas")
        .takes(Positionals.some("SERVICE=REPLICAS [SERVICE=REPLICAS...]"))
        .flags(flag("--no-deps", "", "Do not start the dependencies"))
        .group("Options that answer questions about values", UpFlags.VALUES.toArray(Option[]::new))
        .examples("skep compose scale worker=3")
        .deploysProject()
        .runs((context, arguments) -> {
          var scales = arguments.positionals();
          var flags = ComposeArguments.with(arguments, "--detach", "true");
          var keys = scales.stream().map(scale -> scale.split("=", 2)[0]).toList();
          return ComposeCommands.call(command(), context, flags.with("--scale", scales), keys);
        });
  }

  private static boolean isGiven(Arguments arguments, String flag) {
    return arguments.has(flag) && !arguments.text(flag).equals("false");
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    for (var conflict : CONFLICTS) {
      for (var other : conflict.subList(1, conflict.size())) {
        if (isGiven(arguments.untracked(), conflict.getFirst())
            && isGiven(arguments.untracked(), other)) {
          throw UserError.usage(
              "%s and %s exclude each other".formatted(conflict.getFirst(), other),
              "use one of them");
        }
      }
    }
    if (arguments.isOn("--menu")) {
      throw UserError.usage("skep compose up has no menu", "use `skep dash`");
    }
    boolean renews = arguments.isOn(RENEW);
    var flags = renews ? ComposeArguments.with(arguments, "--force-recreate", "true") : arguments;
    if (arguments.isOn("--always-recreate-deps") && !flags.isOn("--force-recreate")) {
      if (!arguments.positionals().isEmpty()) {
        throw UserError.usage(
            "--always-recreate-deps needs --force-recreate",
            "add it, or name only the dependencies");
      }
      context.warn("warning: --always-recreate-deps has no effect without --force-recreate");
    }
    var detaching =
        Stream.of("--no-start", "--wait", "--detach", "--dry-run").filter(arguments::isOn).toList();
    for (var flag : ATTACHED) {
      if (!detaching.isEmpty() && isGiven(arguments, flag)) {
        context.warn("warning: %s has no effect with %s".formatted(flag, detaching.getFirst()));
      }
    }
    var deploy = ComposeDeploy.open(context, flags, arguments.positionals());
    if (renews) {
      requireNoAnonymousVolumes(deploy.stack());
    }
    return arguments.isOn("--no-start")
        ? ComposeCreate.run(deploy)
        : run(deploy, !detaching.isEmpty());
  }

  /// The keys that `--force-recreate` is about; none: all.
  static List<String> recreated(ComposeStack stack) {
    var arguments = stack.arguments();
    return arguments.isOn("--always-recreate-deps")
            && !arguments.positionals().isEmpty()
            && !arguments.isOn("--no-deps")
        ? List.copyOf(stack.files().chosen().get("services").fields().keySet())
        : arguments.positionals();
  }

  /// Compose leaves the old volumes on the host. Here a new one would need the name of the old.
  private static void requireNoAnonymousVolumes(ComposeStack stack) {
    var volumes =
        new VolumeClient(stack.context())
            .all().stream()
                .filter(new ComposeDown(stack, List.of())::isAnonymous)
                .map(VolumeInfo::name)
                .collect(joining(" "));
    if (!volumes.isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "up never deletes data, and -V would replace " + volumes,
          "run `skep compose rm --stop` for their services, then `skep volume rm %s`; nothing was changed"
              .formatted(volumes));
    }
  }

  private static Exit run(ComposeDeploy deploy, boolean isDetached) {
    var stack = deploy.stack();
    var arguments = stack.arguments();
    var attachment = isDetached ? Optional.<AttachedUp>empty() : Optional.of(new AttachedUp(stack));
    var chosen = List.copyOf(stack.files().chosen().get("services").fields().keySet());
    var named =
        arguments.isOn("--no-deps") && !arguments.positionals().isEmpty()
            ? arguments.positionals()
            : chosen;
    var existing = named.stream().flatMap(key -> stack.service(key).stream()).toList();
    var overrides =
        new ServiceOverrides(
            scale(stack),
            arguments.isOn("--no-recreate"),
            Optional.empty(),
            attachment.flatMap(AttachedUp::watch),
            false);
    var options = deploy.options(recreated(stack), overrides);
    var run = deploy.run();
    if (overrides.keepsDeployed()) {
      var lifecycle = new ComposeLifecycle(stack);
      if (ComposeArguments.isDry(arguments)) {
        run = run.afterStarting(lifecycle.toStart(existing));
      }
      var started = lifecycle.start(existing);
      if (started != Exit.OK) {
        return started;
      }
      run.target().readAgain();
    }
    return new ComposeDeploy(stack, run)
        .deploy(options, result -> await(deploy, result, existing, attachment));
  }

  /// @param existing the named services that were deployed before
  private static Exit await(
      ComposeDeploy deploy,
      UpResult result,
      List<Service> existing,
      Optional<AttachedUp> attachment) {
    var stack = deploy.stack();
    boolean awaitsHealth = stack.arguments().isOn("--wait");
    var engineHealth = new EngineHealthWait(stack, stack.context().pacer().now());
    var exit = deploy.run().await(result, WaitGoal.tasks(_ -> !awaitsHealth));
    if (exit == Exit.OK && awaitsHealth) {
      exit = engineHealth.await(existing);
      return exit == Exit.OK ? deploy.run().awaitCertificates(result) : exit;
    }
    if (exit != Exit.OK || attachment.isEmpty()) {
      return exit;
    }
    ComposeProgress.done();
    return attachment.get().follow(result.plan().prepared());
  }

  static SortedMap<String, Long> scale(ComposeStack stack) {
    var replicas = new TreeMap<String, Long>();
    for (var scale : stack.arguments().texts("--scale")) {
      var parts = scale.split("=", 2);
      if (parts.length < 2 || !parts[1].matches("\\d{1,9}")) {
        throw UserError.usage("invalid scale \"%s\"".formatted(scale), "write SERVICE=NUMBER");
      }
      stack.require(parts[0]);
      replicas.put(parts[0], Long.parseLong(parts[1]));
    }
    return replicas;
  }
}
