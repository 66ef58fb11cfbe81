package skep.cluster.api;

/// Runner of commands that only read, for operators on this host. Their launcher sends a command
/// line to `POST /skep/line` and prints what comes back, which is faster than starting a JVM.
///
/// The daemon has no commands itself: the program that starts it provides them.
@FunctionalInterface
public interface CommandHandler {
  CommandHandler NONE = (_, _) -> ApiResponse.error(404, "page not found");

  /// Answers with the output of a command. Every status but 200 tells the launcher to run the
  /// command in a process of its own; nothing has been done then. Never blocks.
  ///
  /// @param line the request's body: words of the command and settings of the operator's terminal
  ApiResponse answer(String line, ReadAccess swarm);
}
