package skep.bootstrap.ssh;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/// Replies to the prompts of one login by the system's `ssh`. OpenSSH puts `(user@host)` before any
/// prompt that the server words, so a server cannot imitate the client's own prompts.
final class OpenSshPrompts {
  private static final Pattern UNKNOWN_KEY =
      Pattern.compile(
          "(?s)The authenticity of host '([^' ]+).*?key fingerprint is:? (\\S+?)\\.?\\s");
  private static final int MAX_PROMPTS = 20;

  /// A host key that ssh asked about.
  ///
  /// @param isOwn false for the key of a jump host
  /// @param isChanged whether a key of another type is stored for the host
  record UnknownKey(String host, String fingerprint, boolean isOwn, boolean isChanged) {}

  private final SshTarget target;
  private final Secrets secrets;
  private final KeyConfirmations confirmations;
  private final String expectedKey;
  private final Map<String, char[]> replies = new HashMap<>();
  private Optional<UnknownKey> declinedKey = Optional.empty();
  private boolean hasSeenExpectedKey;
  private boolean isWithheld;
  private boolean isCancelled;
  private boolean lacksPassphrase;
  private int passwords;
  private int prompts;

  /// @param expectedKey the only fingerprint to accept for the host; empty: none
  OpenSshPrompts(
      SshTarget target, Secrets secrets, KeyConfirmations confirmations, String expectedKey) {
    this.target = target;
    this.secrets = secrets;
    this.confirmations = confirmations;
    this.expectedKey = expectedKey;
  }

  /// @param isOwn false if the ssh of a ProxyJump or ProxyCommand asks
  /// @return empty to decline
  Optional<String> reply(String prompt, boolean isOwn) {
    if (++prompts > MAX_PROMPTS) {
      return required(Optional.empty());
    }
    var key = UNKNOWN_KEY.matcher(prompt);
    if (key.lookingAt()) {
      boolean isChanged = prompt.contains("keys of different type");
      return Optional.of(
          accept(new UnknownKey(key.group(1), key.group(2), isOwn, isChanged)) ? "yes" : "no");
    }
    if (prompt.contains("(yes/no")) {
      return Optional.of("no");
    }
    if (prompt.startsWith("Enter passphrase for key ")) {
      var passphrase = remembered(prompt);
      lacksPassphrase |= passphrase.isEmpty();
      return passphrase;
    }
    if (prompt.startsWith("Enter PIN for ")) {
      // A wrong PIN that was repeated for each host would lock the token.
      return required(secrets.once(printable(prompt)).map(String::new));
    }
    return required(isOwn ? password(prompt) : remembered(prompt));
  }

  private boolean accept(UnknownKey key) {
    boolean isAccepted =
        key.isOwn()
            ? key.fingerprint().equals(expectedKey)
            : !key.isChanged() && confirmations.isConfirmed(key.fingerprint());
    hasSeenExpectedKey |= isAccepted && key.isOwn();
    if (!isAccepted) {
      declinedKey = Optional.of(key);
    }
    return isAccepted;
  }

  private Optional<String> password(String prompt) {
    boolean isTrusted =
        expectedKey.isEmpty()
            || expectedKey.equals(target.trust().pin())
            || confirmations.isConfirmed(expectedKey);
    isWithheld = !isTrusted || !isKeyVerified();
    return isWithheld
        ? Optional.empty()
        : secrets.password(target.display(), printable(prompt), passwords++).map(String::new);
  }

  /// ssh repeats a prompt when the reply was wrong.
  private Optional<String> remembered(String prompt) {
    var reply = secrets.remembered(printable(prompt), replies.getOrDefault(prompt, new char[0]));
    reply.ifPresent(secret -> replies.put(prompt, secret));
    return reply.map(String::new);
  }

  private Optional<String> required(Optional<String> reply) {
    isCancelled = reply.isEmpty();
    return reply;
  }

  /// A message that needs no reply, such as the request to touch a security key.
  void notice(String text) {
    secrets.notice(target.word() + ": " + printable(text));
  }

  static String printable(String text) {
    return text.replaceAll("\\p{Cc}", " ").strip();
  }

  Optional<UnknownKey> declinedKey() {
    return declinedKey;
  }

  boolean isKeyVerified() {
    return expectedKey.isEmpty() || hasSeenExpectedKey;
  }

  /// Whether a password was needed but not sent, because the host's key is not confirmed.
  boolean isWithheld() {
    return isWithheld;
  }

  boolean lacksPassphrase() {
    return lacksPassphrase;
  }

  boolean isCancelled() {
    return isCancelled;
  }
}
