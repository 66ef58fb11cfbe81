package skep.cluster.api;

import java.time.Duration;
import skep.client.ApiClient;

/// The time limits on a request's way, as parts of the client's. Each ends before the one that
/// waits for it, so the client learns who was slow.
public final class RequestLimits {
  /// For all attempts during an election.
  public static final Duration RETRIES = percent(90);

  /// For a write on the leader.
  public static final Duration WRITE = percent(80);

  /// For one attempt at another manager. A worker needs two: to find a manager, and to ask it.
  public static final Duration FORWARD = percent(40);

  /// For what the leader waits for before it responds: a node, or a majority of managers.
  public static final Duration ON_LEADER = percent(35);

  /// For a manager's report, if others have responded.
  public static final Duration PROMPT = percent(7);

  private RequestLimits() {}

  private static Duration percent(int part) {
    return ApiClient.DEFAULT_TIMEOUT.multipliedBy(part).dividedBy(100);
  }
}
