package skep.project.env;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.client.ApiException;
import skep.common.ApiRead;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.ServicesApi;
import skep.common.StacksApi;
import skep.common.UserError;
import skep.common.UsersApi;
import skep.common.WorkingDirectory;
import skep.compose.ComposeApp;
import skep.compose.VariableUse;
import skep.compose.VariableUse.VariableEffect;
import skep.core.requests.ExpiringKeys;
import skep.model.User;
import skep.model.User.UserRole;
import skep.project.data.VolumeCensus;
import skep.project.stack.SpecJson;
import skep.protocol.model.BackupInfo;
import skep.protocol.tree.Utf8Paths;
import skep.spec.BackupOptions;
import skep.spec.DataMounts;
import skep.spec.ProjectBackup;
import skep.text.ImageName;
import skep.text.Value;

/// The checks of rights before a project is built. A deployer learns early what the leader will
/// refuse. An administrator's command gives the variables that deployers have stored no more than
/// their rights, on this machine and in the swarm.
public record DeployRights(PlanContext context, SwarmVariables variables, ComposeApp app) {

  /// Fields whose values stay inside the containers.
  private static final Pattern INNER =
      Pattern.compile(
          "(secrets|configs)\\..*|services\\.[^.]+\\.(environment|command|entrypoint|healthcheck|user"
              + "|working_dir|restart|scale|stop_\\w+|mem\\w+|cpus|deploy\\.(replicas|resources))(\\..*)?",
          Pattern.DOTALL);

  /// @param pushes whether the command builds and pushes the project's images
  /// @throws UserError or an {@link ApiException} with the refusal
  public void beforeUp(boolean pushes) {
    var deployer = deployer(context);
    if (deployer.isPresent()) {
      for (var key : ExpiringKeys.problems(deployer.get(), context.now())) {
        context.warn(
            "warning: %s; an administrator renews it with `%s`".formatted(key.text(), key.fix()));
      }
      askAsDeployer(access().ofCaller(pushes));
      return;
    }
    requireNoneOnThisMachine();
    var asked = new TreeMap<String, List<VariableUse>>();
    for (var use : ofDeployers()) {
      var key = use.variable() + " " + INNER.matcher(use.field()).matches();
      asked.merge(
          key, List.of(use), (some, more) -> Stream.concat(some.stream(), more.stream()).toList());
    }
    for (var uses : asked.values()) {
      var use = uses.getFirst();
      try {
        var access = access(uses.stream().map(VariableUse::service).toList());
        var _ =
            context.get(
                access.ofUser(author(use).orElseThrow(), !INNER.matcher(use.field()).matches()));
      } catch (ApiException e) {
        if (e.status() != 403) {
          throw e;
        }
        throw refused(use, "which needs more rights:\n" + ApiException.reason(e));
      }
    }
  }

  /// Checks a deployer's rights again without `services`, which are removed before the deployment.
  /// A deployment may keep the privileges of existing services, but not those of removed ones.
  public void beforeRemoval(Collection<String> services) {
    if (!isAdmin()) {
      askAsDeployer(access().afterRemoving(services));
    }
  }

  private void askAsDeployer(ApiRead<String> check) {
    try {
      var _ = context.get(check);
    } catch (ApiException e) {
      throw withBackupHint(e);
    }
  }

  /// @throws UserError with the refusal
  public void beforeBuild() {
    if (!ofDeployers().isEmpty() && isAdmin()) {
      requireNoneOnThisMachine();
    }
  }

  private boolean isAdmin() {
    return deployer(context).isEmpty();
  }

  /// The caller, unless that is an administrator.
  public static Optional<User> deployer(PlanContext context) {
    return Optional.of(context.get(UsersApi.caller()))
        .filter(user -> user.role() != UserRole.ADMIN);
  }

  /// For a project that no flag names. CI often checks out into a directory with another name than
  /// the stack, and a grant for that name would create a second stack.
  ///
  /// @throws UserError if the caller is a deployer of other stacks only
  public static void requireStack(PlanContext context, String stack) {
    var user = deployer(context);
    if (user.isEmpty()
        || user.get().role() != UserRole.DEPLOY
        || user.get().has(UserRole.DEPLOY, stack)) {
      return;
    }
    var granted = user.get().grants().stacks();
    var flags =
        granted.stream().map(name -> "`-p %s`".formatted(name.replace("*", "NAME"))).toList();
    throw new UserError(
        Exit.FAILED,
        "this is the project %s, and %s may deploy only %s"
            .formatted(stack, user.get().name(), String.join(", ", granted)),
        "name the stack with %s; for a new stack, an administrator runs `skep user add %s --stack %s`"
            .formatted(
                String.join(" or ", flags),
                user.get().name(),
                ShellWords.quoted(
                    String.join(",", Stream.concat(granted.stream(), Stream.of(stack)).toList()))));
  }

  /// Whether the stack has backups, or had them when its services were removed.
  public static boolean hasBackups(PlanContext context, String stack) {
    return context.get(ServicesApi.ofStack(stack).json()).items().stream()
            .anyMatch(service -> SpecBackups.areIn(service.get("Spec")))
        || VolumeCensus.volumesOf(context, stack)
            .filter(it ->
                it.services().isEmpty() || it.backup().flatMap(BackupInfo::nextRun).isPresent())
            .anyMatch(it -> it.backup().flatMap(BackupInfo::plan).isPresent());
  }

  /// The leader knows only labels, and not the key of the file that they come from.
  private RuntimeException withBackupHint(ApiException refusal) {
    var reason = ApiException.reason(refusal);
    boolean isOfProject =
        reason.contains(ProjectBackup.LABEL_PREFIX)
            || reason.contains(ProjectBackup.VERIFY_COMMAND);
    if (refusal.status() != 403 || !(isOfProject || reason.contains(BackupOptions.LABEL_PREFIX))) {
      return refusal;
    }
    return new ApiException(
        403,
        String.valueOf(refusal.getMessage()),
        refusal.kind().orElse(""),
        "these settings come from %s. For backups, an administrator runs `skep up -p %s` once%s"
            .formatted(
                isOfProject ? ProjectBackup.KEY : "labels under volumes:",
                app.name(),
                hasBackups(context, app.name())
                    ? ""
                    : "; a preview does without them with --no-backups"));
  }

  private List<VariableUse> ofDeployers() {
    return Stream.concat(
            app.variables().shapedByStored().stream(), app.variables().shapedByKept().stream())
        .filter(it -> author(it).isPresent())
        .toList();
  }

  private Optional<String> author(VariableUse use) {
    return variables.author(app.name(), use.variable());
  }

  private void requireNoneOnThisMachine() {
    for (var use : ofDeployers()) {
      boolean isBuiltName =
          use.field().endsWith(".image") && app.builds().containsKey(use.service());
      // A name under `environment` can take any variable of this machine.
      boolean isName = use.field().endsWith(".environment.*");
      if (use.effect() != VariableEffect.RUNTIME || isBuiltName || isName || !isPlainData(use)) {
        throw refused(use, "which decides what this machine reads, builds or mounts");
      }
    }
  }

  /// For a secret or config: whether the value is its data, and not the name of another variable,
  /// and opens no repository of backups.
  private boolean isPlainData(VariableUse use) {
    if (!use.field().matches("(secrets|configs)\\..*")) {
      return true;
    }
    var value = app.variables().value(use.variable()).orElse("");
    var data = Base64.getEncoder().encodeToString(value.getBytes(UTF_8));
    var names =
        Stream.of(app.specs().secrets(), app.specs().configs())
            .flatMap(files -> files.entrySet().stream())
            .filter(file -> file.getValue().get("Data").text().equals(data))
            .map(Map.Entry::getKey)
            .toList();
    return (use.field().endsWith(".content") || !names.isEmpty())
        && SpecJson.read(app.specs()).values().stream()
            .flatMap(service ->
                Stream.concat(
                    Stream.of(service.labels()),
                    service.taskTemplate().containerSpec().mounts().stream()
                        .map(mount -> DataMounts.spec(mount).labels())))
            .flatMap(labels -> labels.entrySet().stream())
            .noneMatch(it -> it.getKey().contains(".backup.") && names.contains(it.getValue()));
  }

  private UserError refused(VariableUse use, String why) {
    return new UserError(
        Exit.FAILED,
        "%s has set %s, and it shapes %s, %s"
            .formatted(author(use).orElseThrow(), use.variable(), use.field(), why),
        "read it with `skep env ls -p %1$s --show-values`; `skep env set -p %1$s %2$s=VALUE` makes it yours; nothing was changed"
            .formatted(app.name(), use.variable()));
  }

  private StacksApi.AccessCheck access() {
    return access(app.specs().services().keySet());
  }

  private StacksApi.AccessCheck access(Collection<String> names) {
    var built = app.builds().values().stream().map(build -> ImageName.complete(build.image()));
    var services = new TreeMap<>(app.specs().services());
    services.keySet().retainAll(names);
    services.replaceAll((_, service) -> withoutProjectFiles(service));
    return new StacksApi.AccessCheck(
        app.name(), built.distinct().toList(), new Value.Fields(services));
  }

  private boolean isInProject(Path path) {
    return Stream.of(path, WorkingDirectory.withoutLink(path, context.environment()))
        .anyMatch(each -> each.startsWith(Utf8Paths.of(app.directory())));
  }

  /// These become trees and volumes of the stack.
  private Value withoutProjectFiles(Value service) {
    var mounts =
        SpecJson.mounts(service).stream()
            .filter(mount -> {
              var source = mount.source();
              return !mount.parsed().type().equals("bind")
                  || (source.startsWith("/") && !isInProject(Utf8Paths.of(source)));
            })
            .toList();
    return SpecJson.withMounts(service, mounts);
  }
}
