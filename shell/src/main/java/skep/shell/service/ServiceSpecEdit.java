package skep.shell.service;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.model.JobSchedule;
import skep.model.RolloutLabels;
import skep.model.ServiceRules;
import skep.model.Volume;
import skep.project.image.RegistryAuth;
import skep.project.stack.SpecJson;
import skep.shell.command.Arguments;
import skep.shell.flags.Environment;
import skep.spec.ServiceParts;
import skep.text.GoDuration;
import skep.text.ImageName;
import skep.text.Value;

/// Turns flags into changes of a service spec. It edits the JSON document, so that an update keeps
/// fields that this build does not know.
public final class ServiceSpecEdit {
  private static final String CONTAINER = "TaskTemplate.ContainerSpec";
  private static final String REPLICAS = "Mode.Replicated.Replicas";
  private static final String JOB = "Mode.ReplicatedJob";
  private static final List<String> HEALTH =
      List.of(
          "--health-cmd",
          "--health-start-interval",
          "--health-interval",
          "--health-retries",
          "--health-start-period",
          "--health-timeout");

  private final Arguments arguments;
  private final Map<String, String> environment;

  /// @param environment of the process, for `-e KEY` and the registry logins
  ServiceSpecEdit(Arguments arguments, Map<String, String> environment) {
    this.arguments = arguments;
    this.environment = environment;
  }

  /// The spec that `service create` asks for.
  ///
  /// @param name of the service
  Value created(String name) {
    var image = arguments.positional(0);
    var spec =
        Value.noFields()
            .with("Name", name)
            .with(CONTAINER + ".Image", ImageName.complete(image))
            .with("Mode", mode());
    var rest = arguments.positionals().subList(1, arguments.positionals().size());
    if (!rest.isEmpty()) {
      spec = spec.with(CONTAINER + ".Args", Value.ofTexts(rest));
    }
    for (var list : ListFlag.ALL) {
      var flag = "--" + list.stem();
      spec = list.edit(spec, arguments, flag, added(list, flag));
    }
    return common(withSchedule(withVolumeWriters(spec)), image);
  }

  /// `before` with what `service update` asks for.
  Value updated(Value before) {
    var spec = before;
    var image = spec.at(CONTAINER + ".Image").text();
    if (arguments.has("--image")) {
      image = arguments.text("--image");
      spec = spec.with(CONTAINER + ".Image", ImageName.complete(image));
    }
    if (arguments.has("--args")) {
      var words = arguments.parsed("--args", arguments.text("--args"), ShellWords::split);
      spec = spec.with(CONTAINER + ".Args", Value.ofTexts(words));
    }
    if (arguments.has("--replicas")) {
      if (!spec.at("Mode.Replicated").isPresent() && !spec.at(JOB).isPresent()) {
        throw UserError.usage(
            "replicas can only be used with replicated or replicated-job mode", "");
      }
      spec = scaled(spec, arguments.count("--replicas").orElse(1L));
    }
    if (arguments.has("--max-concurrent")) {
      refuseConcurrent(spec.at(JOB).isPresent());
      spec = spec.with(JOB + ".MaxConcurrent", arguments.count("--max-concurrent").orElse(1L));
    }
    if (arguments.isOn("--force")) {
      spec = SpecJson.restarted(spec);
    }
    for (var list : ListFlag.ALL) {
      var flag = "--" + list.stem() + "-add";
      spec = list.edit(spec, arguments, flag, added(list, flag));
    }
    return common(withSchedule(withVolumeWriters(spec)), image);
  }

  /// `--volume-writers` is a label of the service, so that Docker's client can set it too.
  private Value withVolumeWriters(Value spec) {
    if (!arguments.has("--volume-writers")) {
      return spec;
    }
    var labels = new LinkedHashMap<>(spec.get("Labels").fields());
    switch (arguments.text("--volume-writers")) {
      case "many" -> labels.put(Volume.WRITERS_LABEL, Value.of("many"));
      case "one" -> labels.remove(Volume.WRITERS_LABEL);
      case String other ->
          throw UserError.usage(
              "invalid value \"%s\" for --volume-writers".formatted(other), "use one or many");
    }
    return spec.with("Labels", new Value.Fields(labels));
  }

  /// A schedule is labels of the service, so that it survives updates by Docker's client.
  private Value withSchedule(Value spec) {
    var given =
        Stream.of("--schedule", "--schedule-timezone", "--time-limit")
            .filter(arguments::has)
            .findFirst();
    if (given.isEmpty()) {
      return spec;
    }
    var labels = new LinkedHashMap<>(spec.get("Labels").fields());
    if (arguments.has("--schedule-timezone")) {
      labels.put(JobSchedule.ZONE_LABEL, Value.of(arguments.text("--schedule-timezone")));
    }
    arguments
        .parsed("--time-limit", GoDuration::parse)
        .ifPresent(limit -> {
          if (limit.isZero()) {
            labels.remove(JobSchedule.TIME_LIMIT_LABEL);
          } else {
            labels.put(JobSchedule.TIME_LIMIT_LABEL, Value.of(arguments.text("--time-limit")));
          }
        });
    if (arguments.text("--schedule").equals("none")) {
      labels.keySet().removeIf(JobSchedule::isLabel);
    } else if (arguments.has("--schedule")) {
      labels.put(JobSchedule.LABEL, Value.of(arguments.text("--schedule")));
    } else if (!labels.containsKey(JobSchedule.LABEL)) {
      throw UserError.usage(given.get() + " needs a schedule", "add --schedule '0 3 * * *'");
    }
    return spec.with("Labels", new Value.Fields(labels));
  }

  /// The spec with another number of tasks.
  static Value scaled(Value spec, long replicas) {
    return spec.with(spec.at(JOB).isPresent() ? JOB + ".TotalCompletions" : REPLICAS, replicas);
  }

  private static void refuseConcurrent(boolean isJob) {
    if (!isJob) {
      throw UserError.usage("max-concurrent can only be used with replicated-job mode", "");
    }
  }

  private Value common(Value before, String image) {
    var spec = before;
    for (var scalar : ScalarFlag.ALL) {
      spec = scalar.edit(spec, arguments);
    }
    spec = updates(spec, ScalarFlag.UPDATE, "UpdateConfig");
    spec = updates(spec, ScalarFlag.ROLLBACK, "RollbackConfig");
    spec = withChosenParallelism(spec, "--update-parallelism", RolloutLabels.OF_UPDATES);
    spec = withChosenParallelism(spec, "--rollback-parallelism", RolloutLabels.OF_ROLLBACKS);
    if (arguments.has("--update-failure-action")) {
      spec = SpecJson.withoutLabels(spec, RolloutLabels.OPEN_FAILURE_ACTION::equals);
    } else if (spec.get("UpdateConfig").isPresent()
        && !before.get("UpdateConfig").isPresent()
        && ServiceRules.areStated(spec.get("Labels").fields())) {
      spec = SpecJson.withLabel(spec, RolloutLabels.OPEN_FAILURE_ACTION, "true");
    }
    if (arguments.has("--entrypoint")) {
      var words =
          arguments.parsed("--entrypoint", arguments.text("--entrypoint"), ShellWords::split);
      spec = spec.with(CONTAINER + ".Command", Value.ofTexts(words));
    }
    spec = capabilities(spec, "--cap-add", "CapabilityAdd");
    spec = capabilities(spec, "--cap-drop", "CapabilityDrop");
    spec = health(log(spec));
    return arguments.isOn("--with-registry-auth")
        ? spec.with(CONTAINER + ".PullOptions.RegistryAuth", RegistryAuth.of(image, environment))
        : spec;
  }

  /// Docker's defaults come in as soon as one flag of the group is given.
  private Value updates(Value spec, List<ScalarFlag> flags, String path) {
    if (flags.stream().noneMatch(flag -> arguments.has(flag.option().name()))) {
      return spec;
    }
    if (spec.at(JOB).isPresent() || spec.at("Mode.GlobalJob").isPresent()) {
      throw UserError.usage("update and rollback configuration is not supported for jobs", "");
    }
    var edited = spec.at(path).isPresent() ? spec : spec.with(path + ".Parallelism", 1);
    for (var flag : flags) {
      edited = flag.edit(edited, arguments);
    }
    return edited;
  }

  /// A parallelism that was asked for holds, also if it is the default.
  private Value withChosenParallelism(Value spec, String flag, String key) {
    var label = RolloutLabels.OPEN_PARALLELISM;
    if (!arguments.has(flag) || !spec.get("Labels").get(label).isPresent()) {
      return spec;
    }
    var open = new ArrayList<>(RolloutLabels.openParallelism(SpecJson.read(spec).labels()));
    open.remove(key);
    return open.isEmpty()
        ? SpecJson.withoutLabels(spec, label::equals)
        : SpecJson.withLabel(spec, label, String.join(",", open));
  }

  private Value mode() {
    var implied = arguments.has("--schedule") ? "replicated-job" : "replicated";
    var mode = arguments.has("--mode") ? arguments.text("--mode") : implied;
    if (arguments.has("--max-concurrent")) {
      refuseConcurrent(mode.equals("replicated-job"));
    }
    return switch (mode) {
      case "replicated" -> {
        long replicas = arguments.count("--replicas").orElse(1L);
        yield Value.noFields().with("Replicated.Replicas", replicas);
      }
      case "global" -> {
        refuseReplicas();
        yield Value.noFields().with("Global", Value.noFields());
      }
      case "replicated-job" -> {
        long replicas = arguments.count("--replicas").orElse(1L);
        yield Value.noFields()
            .with(
                "ReplicatedJob.MaxConcurrent", arguments.count("--max-concurrent").orElse(replicas))
            .with("ReplicatedJob.TotalCompletions", replicas);
      }
      case "global-job" -> {
        refuseReplicas();
        yield Value.noFields().with("GlobalJob", Value.noFields());
      }
      default ->
          throw UserError.usage(
              "Unknown mode: " + mode, "use replicated, global, replicated-job or global-job");
    };
  }

  private void refuseReplicas() {
    for (var flag : List.of("replicas", "replicas-max-per-node")) {
      if (arguments.has("--" + flag)) {
        throw UserError.usage(
            flag + " can only be used with replicated or replicated-job mode", "");
      }
    }
  }

  /// What is added to a list; environment variables are completed from files and this process.
  private List<String> added(ListFlag list, String flag) {
    if (list.form() != ListFlag.Form.ENV) {
      return arguments.texts(flag);
    }
    var entries = new ArrayList<String>();
    for (var file : arguments.texts("--env-file")) {
      entries.addAll(
          arguments.parsed(
              "--env-file", file, path -> Environment.ofLines(lines(path), path, environment)));
    }
    for (var entry : arguments.texts(flag)) {
      entries.add(arguments.parsed(flag, entry, text -> Environment.completed(text, environment)));
    }
    return entries;
  }

  private static List<String> lines(String file) {
    try {
      return Files.readAllLines(Path.of(file));
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED, "cannot read env file " + file + ": " + FileTrouble.reason(e), "");
    }
  }

  private Value capabilities(Value spec, String flag, String field) {
    if (!arguments.has(flag)) {
      return spec;
    }
    var names = new LinkedHashSet<>(spec.at(CONTAINER + "." + field).texts());
    for (var given : arguments.texts(flag)) {
      if (given.equalsIgnoreCase("RESET")) {
        names.clear();
      } else {
        names.add(ServiceParts.capability(given));
      }
    }
    return spec.with(CONTAINER + "." + field, Value.ofTexts(names));
  }

  private Value log(Value spec) {
    var edited = spec;
    if (arguments.has("--log-driver")) {
      edited = edited.with("TaskTemplate.LogDriver.Name", arguments.text("--log-driver"));
    }
    if (arguments.has("--log-opt")) {
      var options = new LinkedHashMap<String, Value>();
      Environment.toMap(arguments.texts("--log-opt"))
          .forEach((key, text) -> options.put(key, Value.of(text)));
      edited = edited.with("TaskTemplate.LogDriver.Options", new Value.Fields(options));
    }
    return edited;
  }

  private Value health(Value spec) {
    boolean isGiven = HEALTH.stream().anyMatch(arguments::has);
    var path = CONTAINER + ".Healthcheck";
    if (arguments.isOn("--no-healthcheck")) {
      if (isGiven) {
        throw UserError.usage("--no-healthcheck conflicts with --health-* options", "");
      }
      return spec.with(path, Value.noFields().with("Test", Value.ofTexts(List.of("NONE"))));
    }
    if (!isGiven) {
      return spec;
    }
    var health = spec.at(path);
    if (arguments.has("--health-cmd")) {
      var test = List.of("CMD-SHELL", arguments.text("--health-cmd"));
      health = health.with("Test", Value.ofTexts(test));
    }
    health = healthTime(health, "--health-interval", "Interval");
    health = healthTime(health, "--health-timeout", "Timeout");
    health = healthTime(health, "--health-start-period", "StartPeriod");
    health = healthTime(health, "--health-start-interval", "StartInterval");
    if (arguments.has("--health-retries")) {
      health = health.with("Retries", arguments.count("--health-retries").orElse(0L));
    }
    return spec.with(path, health);
  }

  private Value healthTime(Value health, String flag, String field) {
    return arguments
        .parsed(flag, ServiceParts::healthTime)
        .map(nanos -> health.with(field, nanos))
        .orElse(health);
  }
}
