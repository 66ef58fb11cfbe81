package skep.shell.compose;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.compose.ComposeConfig;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ProjectOptions;
import skep.compose.StackSpecs;
import skep.model.ComposeOrder;
import skep.model.Service;
import skep.model.Task;
import skep.project.stack.FileFaults;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.project.CommandProject;
import skep.shell.service.KeptContainers;

/// A project as its files and the swarm have it at the start of a command. A *key* is the name of a
/// service in the files. Faults of the files do not keep anybody from reaching what runs.
///
/// @param project as the command has found it
/// @param options read the project under the name of its stack
/// @param deployed sorted by name
record ComposeStack(
    CommandContext context,
    Arguments arguments,
    CommandProject project,
    ProjectOptions options,
    String name,
    ComposeConfig files,
    List<Service> deployed) {

  /// @param keys of the services that the command names
  /// @throws UserError if one of them is neither in the files nor deployed
  static ComposeStack open(CommandContext context, Arguments arguments, List<String> keys) {
    try {
      return of(context, arguments, CommandProject.open(context, arguments, keys), context);
    } catch (ComposeException e) {
      throw FileFaults.refused(context, e);
    }
  }

  /// @param reads tells the deployed services
  /// @throws UserError if a service that the command names is neither in the files nor deployed
  static ComposeStack of(
      CommandContext context, Arguments arguments, CommandProject project, ProjectContext reads) {
    var stack =
        of(
            context,
            arguments,
            project,
            project.name().options(),
            deployed(reads, project.stack()),
            project.stack());
    DockerPlugin.requireOwn(stack);
    project.given().services().forEach(stack::require);
    var command = arguments.command();
    // `down` removes the containers whatever their state, and is the way out of any trouble.
    if (command.projectUse().writes() && !command.path().getLast().equals("down")) {
      new KeptContainers(context).requireReports(stack.deployed());
    } else {
      new KeptContainers(context).awaitReports(stack.deployed());
    }
    return stack;
  }

  private static ComposeStack of(
      CommandContext context,
      Arguments arguments,
      CommandProject project,
      ProjectOptions options,
      List<Service> deployed,
      String name) {
    return new ComposeStack(
        context, arguments, project, options, name, ComposeConfig.readLeniently(options), deployed);
  }

  /// The project as the earlier stack that its deployment has chosen.
  ComposeStack renamed(String stack) {
    return stack.equals(name)
        ? this
        : of(context, arguments, project, options.withName(stack), deployed(context, stack), stack);
  }

  ComposeStack with(Arguments others) {
    return new ComposeStack(context, others, project, options, name, files, deployed);
  }

  /// The options from the flags.
  ProjectOptions given() {
    return project.given();
  }

  private static List<Service> deployed(ProjectContext context, String name) {
    return context.get(ServicesApi.ofStack(name)).stream()
        .sorted(Comparator.comparing(Service::name))
        .toList();
  }

  /// After a deployment, which may have chosen an earlier stack for a renamed project.
  ComposeStack refreshed(String stack) {
    return new ComposeStack(
        context, arguments, project, options, stack, files, deployed(context, stack));
  }

  void require(String key) {
    var known = keys();
    if (known.contains(key)) {
      return;
    }
    if (known.isEmpty()) {
      var _ = checkedFiles();
    }
    throw new UserError(
        Exit.FAILED,
        "no such service: " + key,
        "%s has: %s".formatted(name, String.join(", ", known)));
  }

  /// @throws UserError if the files have faults
  ComposeConfig checkedFiles() {
    try {
      return ComposeConfig.read(options);
    } catch (ComposeException e) {
      throw FileFaults.refused(context, e);
    }
  }

  SortedSet<String> keys() {
    var keys = new TreeSet<>(files.complete().get("services").fields().keySet());
    deployed.forEach(service -> keys.add(keyOf(service.name())));
    return keys;
  }

  String keyOf(String service) {
    return files.complete().get("services").fields().keySet().stream()
        .filter(key -> serviceName(key).equals(service))
        .findFirst()
        .orElse(service.startsWith(name + "_") ? service.substring(name.length() + 1) : service);
  }

  String serviceName(String key) {
    return StackSpecs.serviceName(name, key);
  }

  Optional<Service> service(String key) {
    return deployed.stream().filter(each -> each.name().equals(serviceName(key))).findFirst();
  }

  /// The deployed ones of the named services. Without names all, except those of inactive profiles;
  /// as in Compose, the files do not count if only `-p` selects the project.
  List<Service> selected() {
    if (!given().services().isEmpty()) {
      return given().services().stream().distinct().flatMap(key -> service(key).stream()).toList();
    }
    var inactive = inactive();
    return deployed.stream().filter(service -> !inactive.contains(service.name())).toList();
  }

  /// Whether only `-p` selects the project.
  boolean isByName() {
    return !given().name().isEmpty() && given().source().composeFiles().isEmpty();
  }

  boolean removesOrphans() {
    var wish = files.variables().getOrDefault("COMPOSE_REMOVE_ORPHANS", "");
    return arguments.has("--remove-orphans")
        ? arguments.isOn("--remove-orphans")
        : List.of("1", "true", "y").contains(wish.toLowerCase(Locale.ROOT));
  }

  /// Names of the services that [#selected] leaves out for their profiles.
  List<String> inactive() {
    if (isByName() || !given().services().isEmpty()) {
      return List.of();
    }
    var keys = new TreeSet<>(files.complete().get("services").fields().keySet());
    keys.removeAll(files.chosen().get("services").fields().keySet());
    return keys.stream().map(this::serviceName).toList();
  }

  /// Says so if the project, or a named service, is not deployed.
  Optional<String> absence() {
    if (deployed.isEmpty()) {
      return Optional.of("project %s is not deployed; `skep up` deploys it".formatted(name));
    }
    return given().services().stream()
        .filter(key -> service(key).isEmpty())
        .findFirst()
        .map("service %1$s is not deployed; `skep up %1$s` deploys it"::formatted);
  }

  /// For commands that Compose lets succeed without containers.
  void warnOfAbsence() {
    absence().ifPresent(context::warn);
  }

  void requireDeployed() {
    absence()
        .ifPresent(text -> {
          throw new UserError(Exit.FAILED, text, "");
        });
  }

  /// The tasks of a service now, the newest first.
  List<Task> tasks(Service service) {
    return context.get(TasksApi.ofService(service.id())).stream()
        .sorted(Comparator.comparing(Task::createdAt).reversed())
        .toList();
  }

  /// For [#tasks] of each, in one round trip.
  void prefetchTasks(List<Service> services) {
    services.forEach(service -> context.prefetch(TasksApi.ofService(service.id())));
  }

  List<Service> dependencies(Service service) {
    var names = ComposeOrder.of(service.spec()).dependencies().keySet();
    return deployed.stream().filter(other -> names.contains(other.name())).toList();
  }

  List<Service> dependents(Service service) {
    return deployed.stream().filter(other -> dependencies(other).contains(service)).toList();
  }

  /// The services, and all that `next` leads to from them.
  static List<Service> closure(List<Service> services, Function<Service, List<Service>> next) {
    var found = new TreeMap<String, Service>();
    var open = new ArrayList<>(services);
    while (!open.isEmpty()) {
      var service = open.removeLast();
      if (found.put(service.name(), service) == null) {
        open.addAll(next.apply(service));
      }
    }
    return List.copyOf(found.values());
  }

  /// The services in groups, each after those that it depends on.
  List<List<Service>> inOrder(List<Service> services) {
    var groups = new ArrayList<List<Service>>();
    var open = new ArrayList<>(services);
    while (!open.isEmpty()) {
      var free =
          open.stream()
              .filter(service -> dependencies(service).stream().noneMatch(open::contains))
              .toList();
      // Deployments of different files may have left a cycle.
      groups.add(free.isEmpty() ? List.copyOf(open) : free);
      open.removeAll(groups.getLast());
    }
    return groups;
  }
}
