package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;

/// The user's settings of a service.
///
/// @param name unique, a DNS name component of at most 63 characters
/// @param dependsOn what must be the case before its first tasks start: a condition by the name of
///   another service (skep's field)
/// @param form how a client of Docker's API gave the spec, for its own responses (skep's field)
/// @param setByCommand names of the settings that commands have changed since the last deployment
///   of its stack, or that this has kept (skep's field)
@Json
@RecordBuilder
public record ServiceSpec(
    @Json.Property("Name") String name,
    @Json.Property("Labels") SortedMap<String, String> labels,
    @Json.Property("TaskTemplate") TaskSpec taskTemplate,
    @Json.Property("Mode") ServiceMode mode,
    @Json.Property("UpdateConfig") Optional<UpdateConfig> updateConfig,
    @Json.Property("RollbackConfig") Optional<UpdateConfig> rollbackConfig,
    @Json.Property("EndpointSpec") EndpointSpec endpointSpec,
    @Json.Property("SkepDependsOn") SortedMap<String, DependencyCondition> dependsOn,
    @Json.Property("SkepForm") List<String> form,
    @Json.Property("SkepSetByCommand") List<String> setByCommand)
    implements ServiceSpecBuilder.With {

  public ServiceSpec {
    name = Fields.text(name);
    labels = Fields.map(labels);
    taskTemplate = Fields.need(taskTemplate, "TaskTemplate");
    mode = Fields.or(mode, ServiceMode.replicated(1));
    updateConfig = Fields.option(updateConfig);
    rollbackConfig = Fields.option(rollbackConfig);
    endpointSpec = Fields.or(endpointSpec, EndpointSpec.NONE);
    dependsOn = Fields.map(dependsOn);
    form = Fields.list(form);
    setByCommand = Fields.list(setByCommand);
  }

  /// What a service waits for, under the names of compose files.
  public enum DependencyCondition {
    /// A task runs.
    SERVICE_STARTED,
    /// All wanted tasks run, and are healthy if they have a health check.
    SERVICE_HEALTHY,
    /// A task has ended with exit code 0.
    SERVICE_COMPLETED_SUCCESSFULLY;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public ServiceRules rules() {
    return ServiceRules.of(labels);
  }

  /// Whether this is a job or a one-shot, so that somebody waits for the end of its tasks.
  public boolean runsToEnd() {
    return mode.isJob() || ComposeOrder.of(this).isOneShot();
  }

  /// Without registry credentials.
  public ServiceSpec redacted() {
    return withTaskTemplate(taskTemplate.redacted());
  }

  /// Published ports of a service.
  @Json
  public record EndpointSpec(
      @Json.Property("Mode") String mode, @Json.Property("Ports") List<PortConfig> ports) {

    public EndpointSpec {
      mode = Fields.or(mode, "vip");
      ports = Fields.list(ports);
    }

    public static final EndpointSpec NONE = new EndpointSpec("vip", List.of());
  }

  /// How tasks are replaced when the template changes; also used for rollbacks.
  ///
  /// @param parallelism slots replaced at a time; 0: all
  /// @param order stop-first or start-first
  /// @param failureAction pause, continue or rollback
  @Json
  public record UpdateConfig(
      @Json.Property("Parallelism") long parallelism,
      @Json.Property("Delay") Optional<Duration> delay,
      @Json.Property("FailureAction") String failureAction,
      @Json.Property("Monitor") Optional<Duration> monitor,
      @Json.Property("MaxFailureRatio") double maxFailureRatio,
      @Json.Property("Order") String order) {

    public UpdateConfig {
      delay = Fields.option(delay);
      failureAction = Fields.or(failureAction, "pause");
      monitor = Fields.option(monitor);
      order = Fields.or(order, "stop-first");
    }

    public static final Duration DEFAULT_MONITOR = Duration.ofSeconds(5);

    /// The rules of a service that sets none.
    public static final UpdateConfig DEFAULT =
        new UpdateConfig(1, Optional.empty(), "", Optional.empty(), 0, "");

    /// Whether the new task starts before the old one stops.
    public boolean isStartFirst() {
      return order.equals("start-first");
    }

    public Duration monitorOrDefault() {
      return monitor.filter(given -> !given.isZero()).orElse(DEFAULT_MONITOR);
    }
  }
}
