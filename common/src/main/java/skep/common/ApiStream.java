package skep.common;

/// A request whose response is a stream of lines. Immutable.
public sealed class ApiStream permits LogsRequest {
  final CallPath target;

  ApiStream(CallPath target) {
    this.target = target;
  }
}
