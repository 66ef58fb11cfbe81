package skep.project.up;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.common.Danger;
import skep.common.PlanContext;
import skep.common.UserInterface.DataDecision;
import skep.compose.StackSpecs;
import skep.core.deployments.VisitorTerms;
import skep.model.CanaryRule;
import skep.project.env.ValueGuard.ValueOptions;
import skep.project.files.ProjectFiles.FileOptions;
import skep.project.restore.ProjectRestore.RestoreOptions;
import skep.text.Value;

/// What one `up` is to do with a project. A *key* is the name of a service in the files.
///
/// @param named keys of the services that it is about, unlike their dependencies; none: all
/// @param prunes whether services that are no longer in the files are removed
/// @param recreates whether the tasks of the named services are replaced although unchanged
/// @param resets whether what was set by command is dropped
/// @param interrupts whether a running one-shot of an earlier deployment is stopped
/// @param ignoresClusters whether members of a cluster stop although another member is unhealthy
/// @param sharesData whether this copy of a project may write the data of another
/// @param isCompose whether it is a command of `skep compose`
/// @param emptyVolumes the volumes that may start empty although they have backups
/// @param restore present if missing volumes, secrets and variables come from backups
/// @param canary for all changed services, in place of what their files say
/// @param timeout for the end of a removed service whose data is kept
@RecordBuilder
public record UpOptions(
    List<String> named,
    boolean withDependencies,
    boolean isDry,
    boolean prunes,
    boolean recreates,
    boolean resets,
    boolean interrupts,
    boolean ignoresClusters,
    boolean omitsBackups,
    boolean sharesData,
    boolean isCompose,
    DataDecision data,
    List<String> emptyVolumes,
    ValueOptions values,
    FileChoices choices,
    ImageOptions images,
    FileOptions files,
    SiteWish site,
    Optional<RestoreOptions> restore,
    ServiceOverrides overrides,
    Optional<CanaryRule> canary,
    VisitorTerms visitors,
    Duration timeout)
    implements UpOptionsBuilder.With {

  /// @param reuses whether only missing images are built, as Docker Compose does
  /// @param buildNode the node whose Engine builds, in place of this machine's
  /// @param source the stack whose images are released, in place of builds and registries
  /// @param sendsLogins whether the specs get the user's registry logins
  /// @param isQuiet whether the builder's output is shown only if it fails
  /// @param isPullQuiet the same for pulls in place
  public record ImageOptions(
      boolean builds,
      boolean reuses,
      Optional<String> buildNode,
      PullMode pull,
      Optional<String> source,
      boolean sendsLogins,
      boolean isQuiet,
      boolean isPullQuiet) {}

  /// What the user says about secrets and configs whose data a command has set. Each is named by
  /// its key or by its name in the swarm.
  ///
  /// @param files those that get the data of their files
  /// @param stored those that keep the swarm's data

  public record FileChoices(List<String> files, List<String> stored) {}

  /// What the user says about running in place.
  public enum SiteWish {
    /// Keep the deployed setting. For a new project, `up` asks if it runs on a terminal.
    UNSTATED,
    IN_PLACE,
    NOT_IN_PLACE,
    /// In place, unless the stack exists as a copy, which is refused.
    AS_COMPOSE,
    /// In place in this directory, wherever the data was before.
    THIS_DIRECTORY,
    /// The data leaves the directory for volumes.
    MOVABLE
  }

  /// When registries are asked for newer images.
  public enum PullMode {
    /// As each service's `pull_policy` says, and otherwise as [#MISSING].
    BY_POLICY,
    MISSING,
    ALWAYS,
    NEVER
  }

  /// Where the deployment differs from the files.
  ///
  /// @param scale numbers of replicas by key
  /// @param keepsDeployed whether the services that exist already stay as they are
  /// @param onlyCreates whether services get containers, and are not started
  public record ServiceOverrides(
      SortedMap<String, Long> scale,
      boolean keepsDeployed,
      Optional<OneOffRun> oneOff,
      Optional<ExitWatch> watch,
      boolean onlyCreates) {
    public static ServiceOverrides none() {
      return new ServiceOverrides(
          new TreeMap<>(), false, Optional.empty(), Optional.empty(), false);
    }
  }

  /// A service that gets its image, files, networks and secrets for a job, but is not deployed.
  ///
  /// @param mounts beside those of the files; a volume may be named by its key
  public record OneOffRun(String key, List<Value> mounts) {}

  /// The exit of a container ends the command, so it must not be hidden by a restart.
  ///
  /// @param decisive the key of the service whose exit code is the result; empty: the first to exit
  public record ExitWatch(Optional<String> decisive) {}

  /// Whether the run is about this service, and not only about one that depends on it.
  public boolean isNamed(String stack, String service) {
    return named.isEmpty()
        || named.stream().anyMatch(key -> StackSpecs.serviceName(stack, key).equals(service));
  }

  /// Confirms a danger that concerns the code or the files to deploy. `--yes` accepts these.
  void confirm(PlanContext context, Danger danger, String question) {
    danger.confirm(context, isDry(), files().assumesYes(), question);
  }
}
