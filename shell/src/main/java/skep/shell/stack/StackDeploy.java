package skep.shell.stack;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.ProjectChange;
import skep.client.StackDocument.StackChange;
import skep.client.StackDocument.StackChanges;
import skep.compose.StackSpecs;
import skep.deployments.Deployments;
import skep.model.ClusterObject;
import skep.model.ComposeOrder;
import skep.model.Limits;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.Service.ServiceStatus;
import skep.model.StackOrigin;
import skep.shell.files.BindWarnings;
import skep.shell.format.TextTable;
import skep.shell.ingress.FirewallWarnings;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command.Option;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Exit;
import skep.shell.kit.UserError;
import skep.shell.rollout.AwaitedService;
import skep.shell.service.ImageResolver;
import skep.shell.service.RegistryAuth;
import skep.text.ImageName;
import skep.text.JsonText;
import skep.text.Value;
import skep.view.ServiceHealth.ServiceState;

/// Brings a stack in line with its compose files: `stack deploy` and `stack diff`. The leader
/// compares the whole stack with what it has, and changes all services at once or none.
public final class StackDeploy {
  static final Option RESOLVE_IMAGE =
      Option.value(
          "--resolve-image",
          "string",
          "Ask registries for the digests of images (always, changed, never; default always)");

  public static final Option REGISTRY_AUTH =
      Option.flag(
          "--with-registry-auth", "", "Send registry authentication details to swarm agents");

  private static final String IMAGE = "TaskTemplate.ContainerSpec.Image";
  private static final int NOT_FOUND = 404;

  /// For which images registries are asked for a digest.
  public enum Resolve {
    ALWAYS,
    /// Those that the stack does not run yet.
    CHANGED,
    NEVER
  }

  private StackDeploy() {}

  static Exit diff(CommandContext context, Arguments arguments) {
    var changes = compared(context, arguments, specs(context, arguments), true);
    show(context, changes, "WOULD");
    boolean isPending = !changes.changes().isEmpty() && arguments.isOn("--exit-code");
    return isPending ? Exit.CHANGES_PENDING : Exit.OK;
  }

  static Exit run(CommandContext context, Arguments arguments) {
    boolean isDry = arguments.isOn("--dry-run");
    var specs = specs(context, arguments);
    var changes = compared(context, arguments, specs, isDry);
    if (isDry) {
      show(context, changes, "WOULD");
      return Exit.OK;
    }
    print(context, changes);
    if (changes.changes().isEmpty()) {
      context.line("%s is as its files say".formatted(specs.stack()));
    }
    FirewallWarnings.print(context, specs.services().keySet());
    return arguments.isOn("--detach")
        ? Exit.OK
        : await(context, arguments, specs, changes, new TreeMap<>(), false, _ -> false);
  }

  /// Waits for the changed services of the files, and for those that are not settled.
  ///
  /// @param more ids by name of further services to wait for
  /// @param awaitsStarts whether slow starts extend the timeout, see [StartDeadline]
  /// @param isStartEnough whether the wait for a service ends when its containers have started
  public static Exit await(
      CommandContext context,
      Arguments arguments,
      StackSpecs specs,
      StackChanges changes,
      SortedMap<String, String> more,
      boolean awaitsStarts,
      Predicate<Service> isStartEnough) {
    return StackWait.watch(context, changes, () -> awaited(context, specs, changes, more))
        .map(
            watch ->
                StackWait.run(
                    context, arguments, specs.stack(), watch, awaitsStarts, isStartEnough))
        .orElse(Exit.OK);
  }

  /// What a leader that keeps deployments would wait for.
  private static List<AwaitedService> awaited(
      CommandContext context,
      StackSpecs specs,
      StackChanges changes,
      SortedMap<String, String> more) {
    var names = specs.services().keySet();
    var ids = changedServices(changes);
    ids.putAll(more);
    boolean isKnown =
        ids.size() >= names.size()
            && specs.services().values().stream().noneMatch(StackDeploy::isOneShot);
    var services =
        isKnown
            ? List.<Service>of()
            : context.list(Service.class, servicesOf(specs.stack()).with("status", "true")).stream()
                .filter(service -> names.contains(service.name()))
                .toList();
    services.stream()
        .filter(service -> !isSettled(service))
        .forEach(service -> ids.put(service.name(), service.id()));
    var optional =
        services.stream()
            .filter(service -> Deployments.isOptional(service, services))
            .map(Service::name)
            .toList();
    return ids.entrySet().stream()
        .map(
            each ->
                AwaitedService.changed(each.getValue(), each.getKey())
                    .withOptional(optional.contains(each.getKey())))
        .toList();
  }

  /// Whether other services await the completion of the service with this spec.
  public static boolean isOneShot(Value spec) {
    return spec.get("Labels").fields().containsKey(ComposeOrder.ONE_SHOT);
  }

  /// Ids by name of the services that were created or updated.
  public static SortedMap<String, String> changedServices(StackChanges changes) {
    var changed = new TreeMap<String, String>();
    for (var change : changes.changes()) {
      if (change.kind().equals("service")
          && List.of(StackChange.CREATE, StackChange.UPDATE).contains(change.action())) {
        changed.put(change.name(), change.id());
      }
    }
    return changed;
  }

  private static boolean isSettled(Service service) {
    var word = service.serviceStatus().map(ServiceStatus::state).orElse("");
    return Stream.of(ServiceState.values())
        .anyMatch(
            state -> state.name().equalsIgnoreCase(word) && Deployments.isSettled(service, state));
  }

  public static ApiPath servicesOf(String stack) {
    return ApiPath.of("services").filter("label", ClusterObject.STACK_LABEL + "=" + stack);
  }

  private static StackSpecs specs(CommandContext context, Arguments arguments) {
    return ComposeFlags.specs(context, arguments, StackCommands.checked(arguments.positional(0)));
  }

  /// @param isDry whether the leader only says what it would change
  private static StackChanges compared(
      CommandContext context, Arguments arguments, StackSpecs specs, boolean isDry) {
    var pinned = pinned(context, arguments, specs, resolve(arguments));
    var changes = send(context, pinned, arguments.isOn("--prune"), isDry);
    warn(context, changes);
    BindWarnings.print(context, specs.services());
    return changes;
  }

  public static void warn(CommandContext context, StackChanges changes) {
    changes.warnings().forEach(warning -> context.warn("warning: " + warning));
  }

  private static Resolve resolve(Arguments arguments) {
    var when = arguments.has("--resolve-image") ? arguments.text("--resolve-image") : "always";
    return switch (when) {
      case "always" -> Resolve.ALWAYS;
      case "changed" -> Resolve.CHANGED;
      case "never" -> Resolve.NEVER;
      default ->
          throw UserError.usage(
              "Invalid option %s for flag --resolve-image".formatted(when),
              "it is always, changed or never");
    };
  }

  /// The specs with the digests of their images and, if the flag asks for it, registry logins.
  public static StackSpecs pinned(
      CommandContext context, Arguments arguments, StackSpecs specs, Resolve resolve) {
    var services = new TreeMap<>(specs.services());
    var logins = new TreeMap<String, String>();
    if (arguments.isOn(REGISTRY_AUTH.name())) {
      services.replaceAll((_, service) -> withCredentials(context, service, logins));
    }
    var images = new TreeSet<String>();
    if (resolve != Resolve.NEVER) {
      services.values().forEach(service -> images.add(service.at(IMAGE).text()));
    }
    if (resolve == Resolve.CHANGED) {
      currentImages(context, specs.stack())
          .forEach(image -> images.remove(ImageName.withoutDigest(image)));
    }
    var unresolved =
        arguments.command().option(RESOLVE_IMAGE.name()).isPresent()
            ? "--resolve-image never"
            : "--pull never";
    var resolver =
        new ImageResolver(
            context, images, logins, () -> currentImages(context, specs.stack()), unresolved);
    services.replaceAll((_, service) -> resolver.pinned(service));
    return specs.withServices(services);
  }

  private static List<String> currentImages(CommandContext context, String stack) {
    return context.list(Service.class, servicesOf(stack)).stream()
        .map(service -> service.spec().taskTemplate().containerSpec().image())
        .toList();
  }

  /// Has the leader make a stack what `specs` say.
  public static StackChanges send(
      CommandContext context, StackSpecs specs, boolean prunes, boolean isDry) {
    return send(context, specs.stack(), specs.toValue(), prunes, isDry);
  }

  /// @param logins those found so far, by registry
  private static Value withCredentials(
      CommandContext context, Value service, Map<String, String> logins) {
    var image = service.at(IMAGE).text();
    return service.with(
        "TaskTemplate.ContainerSpec.PullOptions.RegistryAuth",
        logins.computeIfAbsent(
            RegistryAuth.registry(image),
            _ -> RegistryAuth.of(image, context.console().environment())));
  }

  /// Has the leader make a stack what `document` says.
  ///
  /// @param prunes whether to remove what is not in the document
  public static StackChanges send(
      CommandContext context, String stack, Value document, boolean prunes, boolean isDry) {
    return send(context, ApiPath.of("skep", "stacks", stack), document, prunes, isDry);
  }

  /// @param spared names of services that stay although they are not in `specs`
  public static StackChanges send(
      CommandContext context,
      StackSpecs specs,
      boolean prunes,
      List<String> spared,
      boolean isDry) {
    return send(context, path(specs, prunes, spared), specs.toValue(), prunes, isDry);
  }

  /// The same for a project. An older leader ignores `project` and `origin`.
  public static StackChanges send(
      CommandContext context,
      StackSpecs specs,
      ProjectChange project,
      Optional<StackOrigin> origin,
      boolean prunes,
      List<String> spared,
      boolean isDry) {
    var document = specs.toValue().with("project", JsonText.read(ModelJson.write(project)));
    if (origin.isPresent()) {
      document = document.with("origin", JsonText.read(ModelJson.write(origin.get())));
    }
    return send(context, path(specs, prunes, spared), document, prunes, isDry);
  }

  private static ApiPath path(StackSpecs specs, boolean prunes, List<String> spared) {
    var path = ApiPath.of("skep", "stacks", specs.stack());
    return prunes && !spared.isEmpty() ? path.with("spare", String.join(",", spared)) : path;
  }

  private static StackChanges send(
      CommandContext context, ApiPath path, Value document, boolean prunes, boolean isDry) {
    if (prunes) {
      path.with("prune", "1");
    }
    if (isDry) {
      path.with("dryRun", "1");
    }
    var text = JsonText.write(document);
    int bytes = text.getBytes(UTF_8).length;
    if (bytes > Limits.STACK_BYTES_MAX) {
      throw new UserError(
          Exit.FAILED,
          "the stack has %d kB with its secrets and configs; at most %d kB can be deployed at once"
              .formatted(bytes / 1024, Limits.STACK_BYTES_MAX / 1024),
          "create the largest first, with `skep config create NAME FILE`, and declare them as"
              + " external; nothing was changed");
    }
    try {
      return ModelJson.read(StackChanges.class, context.api().post(path, text));
    } catch (ApiException e) {
      if (e.status() == NOT_FOUND && "page not found".equals(e.getMessage())) {
        throw new UserError(
            Exit.FAILED,
            "the leader's version of skep does not know stacks",
            "upgrade the managers first; nothing was changed");
      }
      throw e;
    }
  }

  /// Says what was done, in Docker's words.
  static void print(CommandContext context, StackChanges changes) {
    for (var change : changes.changes()) {
      var object = change.kind() + " " + change.name();
      switch (change.action()) {
        case StackChange.CREATE -> context.line("Creating " + object);
        case StackChange.UPDATE ->
            context.line("Updating %s (id: %s)".formatted(object, change.id()));
        case StackChange.REMOVE -> context.line("Removing " + object);
        default -> context.warn("%s stays: %s".formatted(object, change.details().getFirst()));
      }
    }
  }

  /// @param heading of the column that has the actions
  public static void show(CommandContext context, StackChanges changes, String heading) {
    if (changes.changes().isEmpty()) {
      context.line("nothing would change");
      return;
    }
    var lines = new TextTable(heading + "  KIND  NAME  DETAIL");
    for (var change : changes.changes()) {
      var first = change.details().isEmpty() ? "" : change.details().getFirst();
      lines.row(change.action().toLowerCase(Locale.ROOT), change.kind(), change.name(), first);
      change.details().stream().skip(1).forEach(more -> lines.row("", "", "", more));
    }
    context.console().out().print(lines.toString());
  }
}
