package skep.shell.names;

import static java.util.stream.Collectors.partitioningBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.ServicesApi;
import skep.common.StacksApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.compose.StackSpecs;
import skep.health.NaturalOrder;
import skep.project.data.VolumeCensus;
import skep.project.origin.OriginGuard;
import skep.project.stack.Stacks;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;
import skep.shell.command.ProjectScope;
import skep.shell.command.ProjectUse;
import skep.shell.dispatch.NameResolver;
import skep.shell.dispatch.NameResolver.Resolved;
import skep.shell.logs.SavedLogClient;

/// Reads `web` as `shop_web` in the directory of project `shop`. An exact name comes first, then
/// the project's, then a container's, then the prefixes of ids that the command itself accepts. A
/// command that changes the project by a short name passes the origin check here. Used for one
/// command.
public final class ShortNames {
  private static final String NAME = "\\w[\\w.-]*";

  private final ProjectFinder finder;
  private final CommandContext context;
  private final Arguments arguments;

  /// For each word that is neither a full nor a short name, what it was to be.
  private final List<NameKind> unknown = new ArrayList<>();

  private @Nullable Boolean mayHaveProject;
  private String stack = "";
  private boolean hasShortName;

  private ShortNames(ProjectFinder finder, CommandContext context, Arguments arguments) {
    this.finder = finder;
    this.context = context;
    this.arguments = arguments;
  }

  public static NameResolver resolver(ProjectFinder finder) {
    return (context, arguments) -> {
      var names = new ShortNames(finder, context, arguments);
      if (arguments.has(ProjectScope.NAME.name())
          && arguments.command().options().contains(ProjectScope.NAME)) {
        return new Resolved(names.inNamedProject(), names::hint);
      }
      return new Resolved(
          names.withProject(names.checked(NameSlots.map(arguments, names::full))), names::hint);
    };
  }

  public static boolean isDeployed(CommandContext context, String stack) {
    return NameKind.STACK.exists(context, stack);
  }

  public static void requireDeployed(CommandContext context, String stack) {
    if (!isDeployed(context, stack)) {
      throw new UserError(
          Exit.NOT_FOUND, "project %s is not deployed".formatted(stack), "see `skep stack ls`");
    }
  }

  /// With `-p`, a name never stands for an object outside that project, and the directory plays no
  /// part.
  private Arguments inNamedProject() {
    stack = Stacks.checked(arguments.text(ProjectScope.NAME.name()));
    if (!arguments.positionals().isEmpty()) {
      return NameSlots.map(arguments, this::inNamedProject);
    }
    var command = arguments.command();
    if (!command.options().contains(ProjectScope.ALL)) {
      return arguments.withPositionals(List.of(stack));
    }
    if (arguments.isOn(ProjectScope.ALL.name())) {
      throw UserError.usage("give only one of -p and --all", "");
    }
    // The saved logs of a project outlast it.
    if (!command.path().contains("logs")) {
      requireDeployed(context, stack);
    }
    return NameSlots.map(arguments, this::inNamedProject);
  }

  private String inNamedProject(String word, List<NameKind> kinds) {
    if (!word.matches(NAME)) {
      return word;
    }
    unknown.add(kinds.getFirst());
    var services = NameKind.servicesOf(context, stack);
    var full = StackSpecs.serviceName(stack, word);
    if (services.contains(full)) {
      return full;
    }
    // What follows a dot is the slot of a task.
    var name = services.contains(word.split("\\.", 2)[0]) ? word : stack + "_" + word;
    // An unknown name may belong to a removed service, whose logs and history remain.
    boolean isOwn = services.contains(name.split("\\.", 2)[0]) || !kinds.contains(NameKind.SERVICE);
    if (!isOwn && kinds.stream().anyMatch(kind -> kind.exists(context, name))) {
      throw new UserError(Exit.NOT_FOUND, "project " + stack + " has no service " + word, hint());
    }
    return name;
  }

  /// A daemon may run a command that only reads, so its handler cannot look for the directory's
  /// project. If it takes `[PROJECT]` and nothing else selects one, it gets that project here.
  private Arguments withProject(Arguments resolved) {
    var command = resolved.command();
    if (command.options().contains(ProjectScope.ALL)) {
      return scoped(resolved);
    }
    boolean isOpen =
        command.isReading()
            && command.positionals().usage().equals("[PROJECT]")
            && resolved.positionals().isEmpty()
            && !resolved.has("--project-name")
            && !(resolved.has("--all") && resolved.isOn("--all"));
    if (!isOpen) {
      return resolved;
    }
    if (!finder.mayExist(context)) {
      finder.refuseHidingFile(context);
      return resolved;
    }
    return resolved.withPositionals(finder.stack(context).stream().toList());
  }

  private Arguments scoped(Arguments resolved) {
    if (!context.console().isTerminal()
        || resolved.isOn(ProjectScope.ALL.name())
        || !finder.mayExist(context)) {
      return resolved;
    }
    try {
      boolean isBare = resolved.positionals().isEmpty();
      return ProjectScope.limit(resolved, isBare ? finder.stack(context).orElse("") : "");
    } catch (ApiException _) {
      return resolved; // A worker cannot tell the project, but may still list its own tasks.
    }
  }

  /// Some commands have `--confirm` for an object's name, and then take the flag twice.
  ///
  /// @return the arguments without the stack's name in that flag
  private Arguments checked(Arguments resolved) {
    if (!hasShortName || !arguments.command().projectUse().writes()) {
      return resolved;
    }
    var flag = Confirmation.ORIGIN.name();
    boolean isOnlyForOrigin = arguments.command().options().contains(Confirmation.ORIGIN);
    var given =
        resolved.texts(flag).stream()
            .collect(partitioningBy(name -> isOnlyForOrigin || name.equals(stack)));
    CurrentProject.directory(context.console().environment())
        .ifPresent(directory ->
            OriginGuard.check(
                context,
                Confirmation.ofOrigin(
                    context, resolved.with(flag, given.getOrDefault(true, List.of()))),
                stack,
                directory));
    return resolved.with(flag, given.getOrDefault(false, List.of()));
  }

  private String full(String word, List<NameKind> kinds) {
    if (mayHaveProject == null) {
      mayHaveProject = finder.mayExist(context);
    }
    if (!mayHaveProject || !word.matches(NAME)) {
      return word;
    }
    finder.likelyStack(context).ifPresent(likely -> prefetch(likely, word, kinds));
    try {
      return kinds.stream().anyMatch(kind -> kind.exists(context, word))
          ? word
          : inProject(word, kinds).orElse(word);
    } catch (ApiException _) {
      return word; // The command meets the same refusal, or does without the list.
    }
  }

  /// Requests in one round trip what resolving a short name reads, and the service itself.
  private void prefetch(String likelyStack, String word, List<NameKind> kinds) {
    kinds.forEach(kind -> kind.prefetch(context, word));
    if (word.startsWith(likelyStack + "_")) {
      return;
    }
    if (stack.isEmpty()) {
      VolumeCensus.prefetch(context);
    }
    if (kinds.contains(NameKind.SERVICE)) {
      var service = StackSpecs.serviceName(likelyStack, word);
      NameKind.SERVICE.prefetch(context, service);
      context.prefetch(ServicesApi.get(service));
      if (arguments.command().path().getLast().equals("exec")) {
        context.prefetch(TasksApi.runningOf(service));
      }
    }
    if (arguments.command().projectUse().writes()) {
      context.prefetch(StacksApi.origins());
    }
  }

  private Optional<String> inProject(String word, List<NameKind> kinds) {
    if (stack.isEmpty()) {
      stack = finder.stack(context).orElse("");
    }
    if (stack.isEmpty()) {
      return Optional.empty();
    }
    for (var kind : kinds) {
      var full =
          kind == NameKind.SERVICE ? StackSpecs.serviceName(stack, word) : stack + "_" + word;
      if (kind.isInProjects() && kind.exists(context, full)) {
        boolean deletes = NameSlots.deletes(arguments.command());
        if (deletes || arguments.command().projectUse() == ProjectUse.NONE) {
          throw new UserError(
              Exit.NOT_FOUND,
              "no %s is named %s, and %s the full name"
                  .formatted(
                      kind.word(),
                      word,
                      deletes ? "commands that delete need" : "this command needs"),
              "in project %s that is %s; nothing was changed".formatted(stack, full));
        }
        hasShortName = true;
        return Optional.of(full);
      }
    }
    var removed = StackSpecs.serviceName(stack, word);
    if (arguments.command().path().getLast().equals("logs")
        && SavedLogClient.has(context, removed)) {
      return Optional.of(removed);
    }
    var container = ofContainer(word, kinds);
    if (container.isEmpty()) {
      unknown.add(kinds.getFirst());
    }
    return container;
  }

  /// A container's name never stands for more than that container, and deletes nothing.
  private Optional<String> ofContainer(String word, List<NameKind> kinds) {
    boolean takesTasks = kinds.contains(NameKind.TASK);
    if (!(takesTasks || kinds.contains(NameKind.SERVICE))
        || NameSlots.deletes(arguments.command())) {
      return Optional.empty();
    }
    return NamedContainer.find(context, word, Optional.of(stack))
        .filter(found -> takesTasks || found.isWholeService())
        .map(NamedContainer::name);
  }

  private String hint() {
    if (unknown.isEmpty()) {
      return "";
    }
    var kind = unknown.getFirst();
    var prefix = stack + "_";
    try {
      var services = NameKind.servicesOf(context, stack);
      if (services.isEmpty()) {
        return "project %s is not deployed; `skep up` deploys it".formatted(stack);
      }
      var names =
          (kind == NameKind.SERVICE ? services : kind.names(context, prefix))
              .stream()
                  .filter(name -> name.startsWith(prefix))
                  .map(name -> name.substring(prefix.length()))
                  .sorted(NaturalOrder.ORDER)
                  .toList();
      return names.isEmpty()
          ? ""
          : "the %ss of project %s: %s".formatted(kind.word(), stack, String.join(", ", names));
    } catch (ApiException _) {
      return "";
    }
  }
}
