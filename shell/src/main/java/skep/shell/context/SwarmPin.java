package skep.shell.context;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import skep.base.OtherSwarm;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.DaemonDialer;
import skep.client.UnreachableException;
import skep.common.ManagersApi;

/// Keeps a long-lived process with its swarm. Once armed, it remembers the id of the first swarm
/// that answers, and refuses every connection to a daemon of another one. A recovered or restored
/// swarm keeps its id. Thread-safe.
public final class SwarmPin {
  /// No host leaves its swarm and enters another within this time.
  private static final Duration CONFIRMED_FOR = Duration.ofSeconds(1);

  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  private final String title;
  private volatile boolean isArmed;

  /// Empty until a swarm has answered.
  private volatile String id = "";

  private volatile int switches;
  private boolean isReleased;
  private Optional<DaemonDialer> confirmed = Optional.empty();
  private long confirmedNanos;

  /// @param title what the user calls the swarm
  public SwarmPin(String title) {
    this.title = title;
  }

  /// One-shot commands do without it, because it costs a round trip.
  public void arm() {
    isArmed = true;
  }

  public boolean isArmed() {
    return isArmed;
  }

  /// Accepts the next swarm that answers, because the user has asked for it.
  public synchronized void release() {
    isReleased = true;
    confirmed = Optional.empty();
  }

  /// The id of the remembered swarm; empty if none has answered yet.
  public String id() {
    return id;
  }

  /// How often another swarm has taken the place of the remembered one.
  public int switches() {
    return switches;
  }

  /// What to tell a user whose swarm has been replaced by another.
  public String refusal() {
    return OtherSwarm.sentence(title);
  }

  /// A daemon that is in no swarm passes, because it changes none.
  ///
  /// @throws IOException if the daemon belongs to another swarm, or does not answer
  void check(DaemonDialer daemon) throws IOException {
    // The request holds no lock, so that a dead host does not delay the check of another one.
    if (isArmed && !isConfirmed(daemon)) {
      confirm(daemon, swarmOf(daemon));
    }
  }

  private synchronized boolean isConfirmed(DaemonDialer daemon) {
    return confirmed.equals(Optional.of(daemon))
        && System.nanoTime() - confirmedNanos < CONFIRMED_FOR.toNanos();
  }

  private synchronized void confirm(DaemonDialer daemon, Optional<String> found)
      throws IOException {
    confirmed = Optional.empty();
    if (found.isEmpty()) {
      return;
    }
    if (!id.isEmpty() && !id.equals(found.get())) {
      if (!isReleased) {
        throw new IOException(refusal());
      }
      switches++;
    }
    id = found.get();
    isReleased = false;
    confirmed = Optional.of(daemon);
    confirmedNanos = System.nanoTime();
  }

  private static Optional<String> swarmOf(DaemonDialer daemon) throws IOException {
    var client = ApiClient.over("", "", daemon).withTimeout(TIMEOUT).withConnectTimeout(TIMEOUT);
    try {
      return Optional.of(ManagersApi.localId().from(client)).filter(found -> !found.isEmpty());
    } catch (ApiException _) {
      return Optional.empty();
    } catch (UnreachableException e) {
      throw !e.isSlow() && e.getCause() instanceof IOException cause
          ? cause
          : new IOException("no answer within %d s".formatted(TIMEOUT.toSeconds()), e);
    }
  }
}
