package skep.shell.project;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.common.Pacer;
import skep.common.UserError;
import skep.common.UserInterface.DataDecision;
import skep.core.deployments.VisitorTerms;
import skep.model.CanaryRule;
import skep.project.env.ValueGuard.ValueOptions;
import skep.project.files.ProjectFiles.FileOptions;
import skep.project.restore.ProjectRestore.RestoreOptions;
import skep.project.up.UpOptions;
import skep.project.up.UpOptions.FileChoices;
import skep.project.up.UpOptions.ImageOptions;
import skep.project.up.UpOptions.PullMode;
import skep.project.up.UpOptions.ServiceOverrides;
import skep.project.up.UpOptions.SiteWish;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.flags.TimeFlag;
import skep.shell.stack.StackDeploy;
import skep.shell.waits.ClusterWaits;

/// Reads the flags that `up`, `compose up` and `compose run` share.
///
/// @param timeout of the wait, if the user has given one
/// @param isQuiet whether the builder and the wait show no progress
public record UpFlags(
    Arguments arguments, Pacer pacer, Optional<Duration> timeout, boolean isQuiet) {
  /// Longer than for other commands: a first start pulls images and initializes databases.
  static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(5);

  static final Option TIMEOUT =
      Option.value(
          "--timeout",
          "duration",
          "Longest wait; then exit code 5, the work goes on (default 5m0s, longer while a task is within its start timeout). Each check of a URL gets this time again (default 2m0s), and then fails with exit code 1");

  public static final Option BUILD_ON =
      Option.value(
          "--build-on",
          "node",
          "Build with the Docker Engine of this node; for administrators (default $SKEP_BUILD_ON)");

  public static final Option KEEP_DATA =
      Option.flag("--keep-data", "", "After a rename, go on with the data that a path had");
  public static final Option START_EMPTY =
      Option.flag(
          "--start-empty",
          "",
          "Start new volumes empty, after a rename or beside their backups; deletes nothing");
  public static final Option NO_BACKUPS =
      Option.flag(
          "--no-backups",
          "",
          "Deploy a copy, such as a preview, without the files' backup settings");

  public static final Option EMPTY_VOLUME =
      Option.many(
          "--empty-volume",
          "Start this volume empty, although its repository has a backup of it or cannot be read");
  static final Option KEEP_VALUE =
      Option.many("--keep-value", "Keep the swarm's value of this variable where `up` would ask");
  static final Option CHANGE_VALUE =
      Option.many(
          "--change-value", "Give this variable the value that this run has for it, or none");
  static final Option USE_FILE =
      Option.many(
          "--use-file",
          "Give this secret or config its file's data, although a command or another checkout has set other data");
  static final Option USE_STORED =
      Option.many(
          "--use-stored",
          "Keep the swarm's data of this secret or config, although its file has other data");

  /// The flags that answer questions about values, for each command that plans a deployment.
  public static final List<Option> VALUES = List.of(CHANGE_VALUE, KEEP_VALUE, USE_FILE, USE_STORED);

  public static final Option IN_PLACE =
      Option.flag(
          "--in-place", "", "Bind the project's directory as Compose does, and run on this node");
  public static final Option NO_IN_PLACE =
      Option.flag("--no-in-place", "", "Send copies of the project's files, and do not ask");
  static final Option USE_DIRECTORY =
      Option.flag(
          "--use-directory", "", "Run in place here, although the project's data was elsewhere");
  static final Option CANARY =
      Option.value(
          "--canary",
          "duration",
          "First run one new task beside the old ones for this long, and take it back if it fails more requests; 0 for none");
  static final Option CANARY_SHARE =
      Option.value(
          "--canary-share", "int", "Percentage of the requests that the canary gets (default 10)");
  static final Option MOVABLE =
      Option.flag(
          "--movable", "", "Stop a project that runs in place, and move its data into volumes");

  /// @param named keys of the services that the command is about
  /// @param reuses whether only missing images are built
  public UpOptions options(
      Map<String, String> environment,
      List<String> named,
      boolean prunes,
      boolean reuses,
      ServiceOverrides overrides,
      VisitorTerms visitors) {
    exclude(NO_BACKUPS.name(), "--restore");
    exclude(KEEP_DATA.name(), START_EMPTY.name());
    boolean isDry = arguments.isOn("--dry-run");
    boolean isCompose = arguments.command().path().contains("compose");
    var images = images(reuses, environment);
    return new UpOptions(
        named,
        !arguments.isOn("--no-deps"),
        isDry,
        prunes,
        arguments.isOn("--force-recreate"),
        arguments.isOn("--reset"),
        arguments.isOn(StackDeploy.INTERRUPT.name()),
        ClusterWaits.isOverridden(arguments),
        arguments.isOn(NO_BACKUPS.name()),
        arguments.isOn("--share-data"),
        isCompose,
        data(),
        arguments.texts(EMPTY_VOLUME.name()),
        values(images, environment, isDry),
        new FileChoices(arguments.texts(USE_FILE.name()), arguments.texts(USE_STORED.name())),
        images,
        new FileOptions(isDry, arguments.isOn("--yes"), arguments.texts("--send")),
        site(),
        restore(isDry),
        overrides,
        canary(),
        visitors,
        timeout.orElse(DEFAULT_TIMEOUT));
  }

  /// For skep's own commands, which fail with the application and take a worse version back.
  static VisitorTerms strictly(Arguments arguments) {
    return new VisitorTerms(
        arguments.duration("--timeout").orElse(VisitorTerms.DEFAULT_URL_TIMEOUT), true);
  }

  /// Refuses two switches that are both on. It does not work for flags that take a value.
  public void exclude(String flag, String other) {
    if (arguments.isOn(flag) && arguments.isOn(other)) {
      throw UserError.usage(
          "%s and %s exclude each other".formatted(flag, other), "use one of them");
    }
  }

  private Optional<CanaryRule> canary() {
    var rule = arguments.parsed(CANARY.name(), duration -> CanaryRule.parse(duration, ""));
    if (rule.isEmpty() && arguments.has(CANARY_SHARE.name())) {
      throw UserError.usage("--canary-share needs --canary", "add its duration: --canary 2m");
    }
    return arguments
        .parsed(
            CANARY_SHARE.name(), share -> CanaryRule.parse(arguments.text(CANARY.name()), share))
        .or(() -> rule);
  }

  private SiteWish site() {
    for (var inPlace : List.of(IN_PLACE, USE_DIRECTORY)) {
      exclude(inPlace.name(), NO_IN_PLACE.name());
      exclude(inPlace.name(), MOVABLE.name());
    }
    exclude(MOVABLE.name(), "--restore");
    if (arguments.isOn(MOVABLE.name())) {
      return SiteWish.MOVABLE;
    }
    if (arguments.isOn(USE_DIRECTORY.name())) {
      return SiteWish.THIS_DIRECTORY;
    }
    if (arguments.isOn(IN_PLACE.name())) {
      return SiteWish.IN_PLACE;
    }
    return arguments.isOn(NO_IN_PLACE.name()) ? SiteWish.NOT_IN_PLACE : SiteWish.UNSTATED;
  }

  private ValueOptions values(ImageOptions images, Map<String, String> environment, boolean isDry) {
    var kept = arguments.texts(KEEP_VALUE.name());
    var changed = new ArrayList<>(arguments.texts(CHANGE_VALUE.name()));
    if (!Collections.disjoint(kept, changed)) {
      throw UserError.usage(
          "--keep-value and --change-value name the same variable", "use one of them");
    }
    changed.addAll(arguments.texts("--restore-skip"));
    return new ValueOptions(
        kept,
        changed,
        !arguments.isOn("--restore") && !environment.containsKey(CommandContext.PLUGIN_VARIABLE),
        images.builds() && !images.reuses() && images.source().isEmpty(),
        isDry);
  }

  private DataDecision data() {
    if (arguments.isOn(KEEP_DATA.name())) {
      return DataDecision.KEEP;
    }
    return arguments.isOn(START_EMPTY.name()) ? DataDecision.START_EMPTY : DataDecision.UNDECIDED;
  }

  private ImageOptions images(boolean reuses, Map<String, String> environment) {
    var pull =
        switch (arguments.text("--pull")) {
          case "", "policy" -> PullMode.BY_POLICY;
          case "missing", "if_not_present" -> PullMode.MISSING;
          case "always" -> PullMode.ALWAYS;
          case "never" -> PullMode.NEVER;
          default ->
              throw UserError.usage(
                  "invalid value \"%s\" for --pull".formatted(arguments.text("--pull")),
                  "it is always, missing or never");
        };
    var source = arguments.parsed("--images-from", stack -> stack);
    if (source.isPresent() && (arguments.isOn("--build") || pull == PullMode.ALWAYS)) {
      throw UserError.usage(
          "--images-from builds nothing and asks no registry",
          "leave out --build and --pull always");
    }
    if (!arguments.text(BUILD_ON.name()).isEmpty()
        && (source.isPresent() || arguments.isOn("--no-build"))) {
      throw UserError.usage("--no-build and --images-from build nothing", "leave out --build-on");
    }
    return new ImageOptions(
        !arguments.isOn("--no-build"),
        reuses,
        buildNode(arguments, environment),
        pull,
        source,
        arguments.isOn(StackDeploy.REGISTRY_AUTH.name()),
        isQuiet,
        arguments.isOn("--quiet") || arguments.isOn("--quiet-pull"));
  }

  /// Returns the node that builds, or empty for this machine. `--build-on=` selects this machine
  /// even if SKEP_BUILD_ON is set.
  public static Optional<String> buildNode(Arguments arguments, Map<String, String> environment) {
    return arguments
        .parsed(BUILD_ON.name(), node -> node)
        .or(() -> Optional.ofNullable(environment.get("SKEP_BUILD_ON")))
        .filter(node -> !node.isEmpty());
  }

  private Optional<RestoreOptions> restore(boolean isDry) {
    var swarm = arguments.parsed("--restore-from", id -> id);
    var at =
        arguments.parsed("--restore-at", text -> TimeFlag.parse(text, pacer.now(), pacer.zone()));
    var skipped = arguments.texts("--restore-skip");
    var members = arguments.texts("--restore-member");
    if (arguments.isOn("--restore")) {
      return Optional.of(new RestoreOptions(swarm, at, skipped, members, isDry));
    }
    if (!members.isEmpty()) {
      throw UserError.usage("--restore-member needs --restore", "");
    }
    if (swarm.isPresent() || at.isPresent() || !skipped.isEmpty()) {
      throw UserError.usage("--restore-at, --restore-from and --restore-skip need --restore", "");
    }
    return Optional.empty();
  }
}
