package skep.shell.service;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.model.RunState;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.project.rollout.AwaitedService;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.names.ForEachName;
import skep.shell.names.NamedContainer;
import skep.shell.output.TaskRows.TaskNames;
import skep.shell.service.RunTable.RunStep;
import skep.shell.service.RunTable.RunVerb;
import skep.shell.terminal.LiveTable;
import skep.shell.waits.ClusterWaits;

/// `service scale`, `restart`, `stop` and `start`, which change several services and then wait.
final class ReplicaCommands {
  private ReplicaCommands() {}

  static Exit runScale(CommandContext context, Arguments arguments) {
    var wanted = new LinkedHashMap<String, Long>();
    for (var specifier : arguments.positionals()) {
      wanted.putAll(scaleOf(specifier));
    }
    var names = List.copyOf(wanted.keySet());
    var scaled = new ArrayList<Service>();
    var changed =
        change(
            context,
            wanted.containsValue(0L) ? DependentsFirst.of(context, names) : names,
            name -> name,
            (name, write) -> {
              long replicas = wanted.getOrDefault(name, 0L);
              if (!write.service().spec().mode().isReplicated()) {
                throw notReplicated(name);
              }
              write.update(RunSteps.scaled(write.spec(), replicas));
              context.line(name + " scaled to " + replicas);
              scaled.add(write.service());
              return AwaitedService.anyVersion(write.service().id(), write.service().name());
            });
    if (scaled.isEmpty() || !context.isForPerson()) {
      return changed.await(context, arguments);
    }
    var ofProjects = scaled.stream().filter(it -> it.rules().usesProjectFiles()).toList();
    ofProjects.forEach(service -> ScaleNote.print(context, service));
    // For services outside a project, `service scale` keeps Docker's output.
    boolean isDockers = arguments.command().path().contains("service") && ofProjects.isEmpty();
    if (isDockers || arguments.isOn("--detach")) {
      return changed.await(context, arguments);
    }
    var exit = inTable(context, arguments, names, "scaled", live -> changed.await(live, arguments));
    if (exit == Exit.OK) {
      scaled.forEach(service -> ScaleNote.printNodes(context, service));
    }
    return exit;
  }

  static Exit runRestart(CommandContext context, Arguments arguments) {
    return inTable(
        context, arguments, arguments.positionals(), "restarted", live -> restart(live, arguments));
  }

  /// @param participle for the last line, which says what was done to the services
  private static Exit inTable(
      CommandContext context,
      Arguments arguments,
      List<String> names,
      String participle,
      Function<CommandContext, Exit> command) {
    var result = String.join(", ", names) + (names.size() == 1 ? " was " : " were ") + participle;
    return context.withLiveTable(
        arguments,
        live -> {
          try {
            return LiveTable.conclude(live.console(), command.apply(live), result);
          } finally {
            live.console().table().ifPresent(LiveTable::keep);
          }
        });
  }

  private static Exit restart(CommandContext context, Arguments arguments) {
    return changeEach(
        context,
        arguments,
        arguments.positionals(),
        ReplicaCommands::serviceOfTask,
        (name, write) -> {
          var step = new KeptContainers(context).step(RunVerb.SKEP_RESTART, write.service());
          if (step == RunStep.REFUSE) {
            throw new UserError(
                Exit.CONFLICT,
                "service %s is stopped, so it has no task to restart"
                    .formatted(serviceOfTask(name)),
                "`skep start %s` starts it".formatted(serviceOfTask(name)));
          }
          var awaited = AwaitedService.anyVersion(write.service().id(), write.service().name());
          if (serviceOfTask(name).equals(name)) {
            awaited = RunSteps.perform(step, write);
            ClusterWaits.ofServices(context.api(), List.of(write.service().name()))
                .ignoreIfAsked(arguments);
          } else {
            var task = TaskNames.find(context, name).id();
            context.send(
                arguments.isOn(ClusterWaits.FLAG.name())
                    ? TasksApi.ignoreCluster(task, true)
                    : TasksApi.restart(task));
          }
          context.line(name);
          UnsentEdits.warn(context, write.service());
          return awaited;
        });
  }

  /// `web` for the task `web.2`. Names of services have no dot.
  private static String serviceOfTask(String name) {
    int dot = name.indexOf('.');
    return dot < 0 ? name : name.substring(0, dot);
  }

  static Exit runStop(CommandContext context, Arguments arguments) {
    return changeEach(
        context,
        arguments,
        DependentsFirst.of(context, arguments.positionals()),
        name -> name,
        (name, write) -> {
          var step = new KeptContainers(context).step(RunVerb.SKEP_STOP, write.service());
          if (step == RunStep.REFUSE) {
            throw notReplicated(name);
          }
          var awaited = RunSteps.perform(step, write);
          context.line(name);
          if (!write.service().spec().mode().isJob()
              && !RunState.of(write.service()).isScaledToZero()) {
            context.warn("`skep start %s` starts it again".formatted(name));
          }
          return awaited;
        });
  }

  static Exit runStart(CommandContext context, Arguments arguments) {
    return changeEach(
        context,
        arguments,
        arguments.positionals(),
        name -> name,
        (name, write) -> {
          var kept = new KeptContainers(context);
          kept.requireReports(List.of(write.service()));
          var step = kept.step(RunVerb.SKEP_START, write.service());
          var awaited = RunSteps.perform(step, write);
          if (RunState.of(write.service()) instanceof RunState.ScaledToZero zero) {
            context.line(name + " scaled to " + zero.replicas());
          } else {
            context.line(
                step == RunStep.NOTHING ? name + " is not stopped; nothing was changed" : name);
          }
          return awaited;
        });
  }

  /// The container of this name, if the command can take it.
  ///
  /// @throws ApiException `absent` if there is none
  private static NamedContainer containerInstead(
      CommandContext context, String name, UnaryOperator<String> serviceOf, ApiException absent) {
    if (absent.status() != 404) {
      throw absent;
    }
    return NamedContainer.find(context, name, Optional.empty())
        .filter(found -> serviceOf.apply(found.name()).equals(found.service().name()))
        .orElseThrow(() -> absent);
  }

  /// Changes several services, then waits for each unless the user does not want to.
  ///
  /// @param serviceOf the name of the service that is meant by a name
  /// @param change takes the name that was given and the service as it is
  private static Exit changeEach(
      CommandContext context,
      Arguments arguments,
      List<String> names,
      UnaryOperator<String> serviceOf,
      BiFunction<String, ServiceWrite, AwaitedService> change) {
    return change(context, names, serviceOf, change).await(context, arguments);
  }

  private static ChangedServices change(
      CommandContext context,
      List<String> names,
      UnaryOperator<String> serviceOf,
      BiFunction<String, ServiceWrite, AwaitedService> change) {
    var changed = new LinkedHashMap<String, AwaitedService>();
    var specs = new ArrayList<ServiceSpec>();
    var exit =
        ForEachName.run(
            context.console(),
            names,
            name -> {
              var meant = name;
              ServiceWrite write;
              try {
                write = ServiceWrite.read(context, serviceOf.apply(name));
              } catch (ApiException e) {
                var container = containerInstead(context, name, serviceOf, e);
                write = ServiceCommands.find(context, container.service().id());
                meant = container.isWholeService() ? name : container.name();
              }
              changed.put(name, change.apply(meant, write).withName(name));
              specs.add(write.service().spec());
            });
    return new ChangedServices(List.copyOf(changed.values()), specs, exit);
  }

  /// @param exit tells whether other services could not be changed
  private record ChangedServices(
      List<AwaitedService> services, List<ServiceSpec> specs, Exit exit) {
    Exit await(CommandContext context, Arguments arguments) {
      if (arguments.isOn("--detach")) {
        return exit;
      }
      for (var service : services) {
        var waited = ConvergenceWait.run(context, arguments, service);
        if (waited != Exit.OK) {
          return waited;
        }
      }
      new InPlacePorts(context).awaitOpen(specs);
      return exit;
    }
  }

  private static UserError notReplicated(String name) {
    return new UserError(
        Exit.FAILED, name + ": scale can only be used with replicated or replicated-job mode", "");
  }

  private static Map<String, Long> scaleOf(String specifier) {
    int equals = specifier.indexOf('=');
    if (equals <= 0) {
      throw UserError.usage(
          "invalid scale specifier '" + specifier + "'", "write it as SERVICE=REPLICAS");
    }
    var name = specifier.substring(0, equals);
    var count = specifier.substring(equals + 1);
    try {
      return Map.of(name, ScalarFlag.count(count).number());
    } catch (IllegalArgumentException e) {
      throw UserError.usage(name + ": invalid replicas value " + count + ": " + e.getMessage(), "");
    }
  }
}
