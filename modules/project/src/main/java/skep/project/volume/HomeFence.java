package skep.project.volume;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.ApiWrite;
import skep.common.Exit;
import skep.common.HostLogin;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.common.VolumesApi;
import skep.health.OldCopy;
import skep.health.SafeText;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;

/// Stops the tasks of homes that a command replaces and that the leader cannot reach, so that those
/// hosts accept no more writes. It goes over the operator's own login. Used for one command.
///
/// - [#announce] comes before the question, and only tries the logins.
/// - [#send] stops the tasks after the leader's checks, just before the request that switches.
/// - A host that has passed the trial must stop, or the command fails. Any other host gets a
///   warning.
/// - The tasks start again only if the switch has certainly not happened.
public final class HomeFence {
  private static final Duration TRIAL_TIMEOUT = Duration.ofSeconds(15);

  /// Longer than the stop grace period that a node allows under a fence.
  private static final Duration STOP_TIMEOUT = Duration.ofMinutes(2);

  private final ProjectContext context;
  private final Collection<String> volumes;
  private final BiPredicate<VolumeInfo, CopyInfo> replaces;
  private final Set<String> triedNodes = new TreeSet<>();
  private final List<OldHome> reachable = new ArrayList<>();

  private record OldHome(String nodeId, String node, HostLogin login) {
    /// Returns why the request has failed, or empty if it has succeeded.
    Optional<String> send(ApiWrite<?> request, Duration timeout) {
      try {
        login.send(request, timeout);
        return Optional.empty();
      } catch (ApiException | UnreachableException | UserError e) {
        boolean isOld = e instanceof ApiException refusal && refusal.status() == 404;
        return Optional.of(isOld ? "its skep is too old" : SafeText.line(ApiException.reason(e)));
      }
    }
  }

  /// @param replaces whether the command replaces this home of the volume
  public HomeFence(
      ProjectContext context,
      Collection<String> volumes,
      BiPredicate<VolumeInfo, CopyInfo> replaces) {
    this.context = context;
    this.volumes = volumes;
    this.replaces = replaces;
  }

  /// For a command that installs other data. Of several homes, it replaces only the one that gets
  /// that data.
  public static HomeFence ofInstall(ProjectContext context, Collection<String> volumes) {
    return new HomeFence(context, volumes, (volume, _) -> volume.copies(CopyRole.HOME).size() == 1);
  }

  /// Says once for each old home whether skep will stop its tasks.
  public void announce() {
    for (var volume : new VolumeClient(context).all()) {
      for (var home : volume.copies(CopyRole.HOME)) {
        boolean isAway = volumes.contains(volume.name()) && !OldCopy.isConnected(home.nodeState());
        if (isAway && replaces.test(volume, home) && triedNodes.add(home.nodeId())) {
          tryLogin(new OldHome(home.nodeId(), home.node(), context.login(home.nodeId())));
        }
      }
    }
  }

  private void tryLogin(OldHome home) {
    var failure = home.send(VolumesApi.raiseFence(home.nodeId(), volumes).dryRun(), TRIAL_TIMEOUT);
    if (failure.isEmpty()) {
      reachable.add(home);
      context.warn(home.node() + " responds over SSH, so skep first stops the data's tasks there.");
    } else {
      context.warn(
          "%s may still be running the services and accepting writes, so turn it off first if you can. skep cannot stop them: %s"
              .formatted(home.node(), failure.get()));
    }
  }

  /// Stops the old homes' tasks, and sends the request that replaces those homes.
  public <T> T send(ApiWrite<T> request) {
    // A home may have gone down since the question.
    announce();
    if (!reachable.isEmpty()) {
      context.send(request.dryRun());
    }
    reachable.forEach(this::stop);
    try {
      return context.send(request);
    } catch (RuntimeException e) {
      boolean isRefused = e instanceof ApiException error && Exit.of(error) != Exit.TIMED_OUT;
      settle(isRefused || (e instanceof UnreachableException lost && !lost.isOutcomeUnknown()));
      throw e;
    }
  }

  /// Runs a [MoveWait] for the move that [#send] has begun.
  public <T> T await(Supplier<T> wait) {
    try {
      return wait.get();
    } catch (UserError e) {
      if (e.exit() == Exit.FAILED) {
        settle(true);
      }
      throw e;
    }
  }

  private void stop(OldHome home) {
    var failure = home.send(VolumesApi.raiseFence(home.nodeId(), volumes), STOP_TIMEOUT);
    if (failure.isPresent()) {
      // The failed request may have stopped some tasks.
      settle(true);
      throw new UserError(
          Exit.FAILED,
          "cannot stop the tasks on %s: %s; the home was not changed"
              .formatted(home.node(), failure.get()),
          "repeat the command");
    }
    context.warn("The tasks on %s are stopped until it reaches the leader.".formatted(home.node()));
  }

  private void settle(boolean hasCertainlyFailed) {
    for (var home : reachable) {
      var obstacle =
          hasCertainlyFailed
              ? home.send(VolumesApi.liftFence(home.nodeId(), volumes), TRIAL_TIMEOUT)
              : Optional.of("it is not known whether the home has changed");
      var outcome = obstacle.map(why -> "may stay stopped: " + why).orElse("may run again.");
      context.warn("The tasks on %s %s".formatted(home.node(), outcome));
    }
  }
}
