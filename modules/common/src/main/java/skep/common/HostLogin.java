package skep.common;

import java.time.Duration;

/// The operator's own SSH login to one host. It reaches the host's daemon without the managers.
@FunctionalInterface
public interface HostLogin {
  /// The login of a command that runs without an operator's SSH keys, as in a daemon.
  HostLogin NONE =
      (_, _) -> {
        throw new UserError(Exit.UNREACHABLE, "this command has no SSH login to that host", "");
      };

  /// Logs in, sends the request to the host's daemon, and logs out.
  ///
  /// @param timeout the longest wait for the daemon's response
  /// @throws UserError if the login fails
  void send(ApiWrite<?> request, Duration timeout);
}
