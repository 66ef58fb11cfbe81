package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.HistoryEntry.Author;
import skep.model.UrlCheck.UrlOutcome;
import skep.text.GoDuration;

/// The rollout of a stack's revision, which the leader judges. A revision has several if it was
/// deployed again, for example to retry it.
///
/// @param revision of the stack with this deployment; 0 only within the pass that begins it
/// @param plannedOn the stack's revision before; 0 if it had no services
/// @param endedAt when the verdict became final
/// @param changesServices false if it only waits for services that were not settled
/// @param source of the files, or of the revision to which a rollback returned
/// @param services those that it changed or waits for, by name
/// @param reason for the verdict, for people; without values of variables
/// @param replacedBy the revision that took its place; 0 if none did, or the stack was removed
/// @param request a hash of the id of the request that began it
/// @param urlCheck present if the verdict depends on the stack's URLs
@Json
@RecordBuilder
public record Deployment(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("Stack") String stack,
    @Json.Property("Revision") long revision,
    @Json.Property("PlannedOn") long plannedOn,
    @Json.Property("StartedAt") Instant startedAt,
    @Json.Property("EndedAt") Optional<Instant> endedAt,
    @Json.Property("Cause") DeploymentCause cause,
    @Json.Property("ChangesServices") boolean changesServices,
    @Json.Property("Source") RevisionSource source,
    @Json.Property("Author") Optional<Author> author,
    @Json.Property("Services") List<ServiceRollout> services,
    @Json.Property("Verdict") DeploymentVerdict verdict,
    @Json.Property("Reason") String reason,
    @Json.Property("ReplacedBy") long replacedBy,
    @Json.Property("Request") Optional<String> request,
    @Json.Property("UrlCheck") Optional<UrlCheck> urlCheck)
    implements ClusterObject, DeploymentBuilder.With {
  public static final ObjectKind<Deployment> KIND =
      new ObjectKind<>("Deployment", "DEPLOYMENT", Deployment.class, Access.HIDDEN);

  public Deployment {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    stack = Fields.need(stack, "Stack");
    startedAt = Fields.need(startedAt, "StartedAt");
    endedAt = Fields.option(endedAt);
    cause = Fields.need(cause, "Cause");
    source = Fields.or(source, RevisionSource.NONE);
    author = Fields.option(author);
    services = Fields.list(services);
    verdict = Fields.need(verdict, "Verdict");
    reason = Fields.text(reason);
    request = Fields.option(request);
    urlCheck = Fields.option(urlCheck);
  }

  /// What was deployed.
  public enum DeploymentCause {
    FILES,
    /// A change of what was deployed, by `env set` or another command. Released clients know no
    /// other word for it than `variables`.
    EDIT,
    ROLLBACK;

    @Json.Value
    public String wire() {
      return this == EDIT ? "variables" : name().toLowerCase(Locale.ROOT);
    }
  }

  /// The outcome. Only `RUNNING` changes.
  public enum DeploymentVerdict {
    RUNNING,
    SUCCEEDED,
    FAILED,
    /// Each service that failed has its previous version again.
    ROLLED_BACK,
    /// Somebody changed, stopped or removed one of its services before the end.
    REPLACED;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /// How far one version of a service has come.
  public enum RolloutPhase {
    /// For a dependency, or for the end of an earlier run.
    WAITING,
    STARTING,
    /// One new task starts and runs beside the old ones, see [Canary].
    CANARY,
    /// All tasks run, and have to last for the monitor time.
    VERIFYING,
    /// It has failed, and the previous version is coming back.
    ROLLING_BACK,
    SUCCEEDED,
    FAILED,
    /// It does not start, because a dependency has failed.
    BLOCKED,
    ROLLED_BACK,
    REPLACED;

    public boolean isOver() {
      return compareTo(SUCCEEDED) >= 0;
    }

    /// Whether it is over without a success.
    public boolean isFailure() {
      return compareTo(SUCCEEDED) > 0;
    }

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /// How a service was doing when a release began.
  public enum PriorState {
    /// The service had no running task, for example because the release creates it.
    ABSENT,
    RUNNING,
    /// A task had crashed within the last minute, or none had run since a crash.
    CRASHING;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// The progress of one version of a service.
  ///
  /// @param specVersion of the service with that version; it follows restarts
  /// @param since the revision of the state before the rollout; earlier failures do not count
  /// @param isOptional whether its failure is only a warning
  /// @param wantsTasks false if the service was to have no replicas from the start
  /// @param isUpdate whether tasks of an earlier version were seen being replaced
  /// @param stableSince since when all its tasks run
  /// @param reason why it waits or has failed, for people
  /// @param hint the next step after a failure
  /// @param canary present if the version has had one
  /// @param comparison present if the version has served beside the one before it
  /// @param deadline when the start timeout ends for a task that is not ready yet
  /// @param prior the service's state before the release; present if the leader judges the
  ///   version's crashes, as it does for skep's own commands
  @Json
  @RecordBuilder
  public record ServiceRollout(
      @Json.Property("ID") String id,
      @Json.Property("Name") String name,
      @Json.Property("SpecVersion") Version specVersion,
      @Json.Property("Since") Version since,
      @Json.Property("Optional") boolean isOptional,
      @Json.Property("WantsTasks") boolean wantsTasks,
      @Json.Property("Update") boolean isUpdate,
      @Json.Property("Phase") RolloutPhase phase,
      @Json.Property("StableSince") Optional<Instant> stableSince,
      @Json.Property("Reason") String reason,
      @Json.Property("Hint") String hint,
      @Json.Property("Canary") Optional<CanaryProgress> canary,
      @Json.Property("Comparison") Optional<Comparison> comparison,
      @Json.Property("Deadline") Optional<Instant> deadline,
      @Json.Property("Prior") Optional<PriorState> prior)
      implements ServiceRolloutBuilder.With {

    public ServiceRollout {
      id = Fields.need(id, "ID");
      name = Fields.text(name);
      specVersion = Fields.or(specVersion, Version.NONE);
      since = Fields.or(since, Version.NONE);
      phase = Fields.need(phase, "Phase");
      stableSince = Fields.option(stableSince);
      reason = Fields.text(reason);
      hint = Fields.text(hint);
      canary = Fields.option(canary);
      comparison = Fields.option(comparison);
      deadline = Fields.option(deadline);
      prior = Fields.option(prior);
    }

    /// When it fails or goes on, if it waits for a task, a URL or its canary.
    public Optional<Instant> waitsUntil() {
      if (phase.isOver()) {
        return Optional.empty();
      }
      return deadline
          .or(() -> comparison.flatMap(Comparison::urlDeadline))
          .or(() -> comparison.flatMap(Comparison::doubtedUntil))
          .or(() -> canary.filter(CanaryProgress::isOpen).flatMap(CanaryProgress::endsAt));
    }
  }

  /// Whether it has made its revision, and not judged an existing one again.
  public boolean isOriginal() {
    return plannedOn != revision;
  }

  public boolean isRunning() {
    return verdict == DeploymentVerdict.RUNNING;
  }

  /// Whether it runs, and waits for a canary.
  public boolean isInCanary() {
    return isRunning() && services.stream().anyMatch(each -> each.phase() == RolloutPhase.CANARY);
  }

  /// Whether all services run, but a comparison or the check of a URL has failed.
  public boolean hasFailedVisitors() {
    boolean isSeen =
        urlCheck.filter(check -> check.outcome() == UrlOutcome.FAILED).isPresent()
            || services.stream()
                .flatMap(it -> it.comparison().stream())
                .anyMatch(Comparison::hasFailed);
    return verdict == DeploymentVerdict.FAILED
        && isSeen
        && services.stream().noneMatch(each -> each.phase().isFailure() && !each.isOptional());
  }

  /// The next deadline of a deployment that runs.
  public Optional<Instant> waitsUntil() {
    if (!isRunning()) {
      return Optional.empty();
    }
    return urlCheck
        .flatMap(UrlCheck::deadline)
        .or(() ->
            services.stream().flatMap(each -> each.waitsUntil().stream()).min(Instant::compareTo));
  }

  /// Names the release with its commit and author: `release 7 (1a2b3c4 by Ann)`. A rollback, and a
  /// change without a commit's author, name who has deployed.
  public String title() {
    var who =
        source.isRollback() || source.author().isEmpty()
            ? author.map(Author::text).orElse("")
            : source.author();
    var what = source.shortCommit();
    if (source.isRollback()) {
      what = what.isEmpty() ? "rollback" : "rollback to " + what;
    }
    var origin = (what + (who.isEmpty() ? "" : " by " + who)).strip();
    return "release " + revision + (origin.isEmpty() ? "" : " (" + origin + ")");
  }

  /// The verdict and the duration, as every interface shows them: `succeeded in 12s`, `replaced by
  /// revision 4 after 1m3s`.
  public String outcome() {
    if (endedAt.isEmpty()) {
      return verdict.wire() + (isInCanary() ? " (canary)" : "");
    }
    long seconds = Math.max(0, Duration.between(startedAt, endedAt.get()).toSeconds());
    return "%s%s %s %s"
        .formatted(
            verdict.wire().replace('-', ' '),
            replacedBy == 0 ? "" : " by release " + replacedBy,
            verdict == DeploymentVerdict.SUCCEEDED ? "in" : "after",
            GoDuration.format(Duration.ofSeconds(seconds)));
  }

  @Override
  public Instant updatedAt() {
    return endedAt.orElse(startedAt);
  }

  @Override
  public ObjectKind<Deployment> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return stack;
  }

  @Override
  public Deployment withVersion(Version version) {
    return DeploymentBuilder.With.super.withVersion(version);
  }
}
