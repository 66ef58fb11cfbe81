package skep.cluster.api;

import skep.cluster.api.ApiRequest.Origin;
import skep.core.requests.ControlException;

/// Limit of forwarding a request. A worker forwards it to a manager, and that one to the leader; a
/// third time means that the managers disagree about the leader.
public final class ForwardLimit {
  static final String HEADER = "Skep-Hops";
  private static final int MAX = 2;

  private ForwardLimit() {}

  /// Whether the request must not be forwarded again.
  public static boolean isSpent(ApiRequest request) {
    return of(request) >= MAX;
  }

  /// `request` as it is sent to the next node.
  public static ApiRequest next(ApiRequest request) {
    int hops = of(request);
    if (hops >= MAX) {
      throw ControlException.noLeader();
    }
    return request.withHeader(HEADER, String.valueOf(hops + 1));
  }

  /// `request` for a manager that must not forward it.
  public static ApiRequest last(ApiRequest request) {
    return request.withHeader(HEADER, String.valueOf(MAX));
  }

  /// An operator's request was never forwarded, whatever its header says.
  private static int of(ApiRequest request) {
    return switch (request.origin()) {
      case Origin.Local _ -> 0;
      case Origin.Forwarded _ -> request.header(HEADER).orElse("").equals("1") ? 1 : MAX;
    };
  }
}
