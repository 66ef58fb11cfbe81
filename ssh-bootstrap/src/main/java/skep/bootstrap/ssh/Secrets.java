package skep.bootstrap.ssh;

import java.nio.file.Path;
import java.util.Optional;

/// Source of passwords and passphrases: the operator, or the input of a script. Answers are kept in
/// memory until the process ends. Thread-safe: people are asked one question at a time.
public interface Secrets {
  /// For work that nobody attends.
  Secrets NONE =
      new Secrets() {
        @Override
        public Optional<char[]> passphrase(Path key, Check check) {
          return Optional.empty();
        }

        @Override
        public Optional<char[]> password(String login, String question, int attempt) {
          return Optional.empty();
        }

        @Override
        public Optional<char[]> sudo(String user, String host) {
          return Optional.empty();
        }
      };

  /// The passphrase of an encrypted private key; only one that opens the key is returned.
  ///
  /// @param check tests whether a passphrase opens the key
  Optional<char[]> passphrase(Path key, Check check);

  /// The password of a login.
  ///
  /// @param question text from the server or the protocol
  /// @param attempt 0 for the first on this connection, which may use a remembered answer
  Optional<char[]> password(String login, String question, int attempt);

  /// The password with which a user becomes root.
  ///
  /// @param host shown in the question; the answer is used for all hosts of that user
  Optional<char[]> sudo(String user, String host);

  /// The reply to a prompt of the system's `ssh`, reused whenever the same prompt comes again.
  ///
  /// @param rejected a reply that was wrong and must not be reused; empty: none
  default Optional<char[]> remembered(String prompt, char[] rejected) {
    return once(prompt);
  }

  /// The reply to a prompt, which is not remembered.
  default Optional<char[]> once(String prompt) {
    return Optional.empty();
  }

  /// Tells the operator what a login is waiting for.
  default void notice(String text) {}

  /// Reports that the host is alive, although its login has not ended yet.
  default void hostAnswered() {}

  /// Tests whether a secret is correct.
  @FunctionalInterface
  interface Check {
    boolean isRight(char[] secret);
  }
}
