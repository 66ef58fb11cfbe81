package skep.bootstrap.ssh;

import com.jcraft.jsch.UIKeyboardInteractive;
import com.jcraft.jsch.UserInfo;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Answers the server's questions during the login, from the operator's secrets. A host with an
/// unconfirmed key gets none.
final class LoginDialogue implements UserInfo, UIKeyboardInteractive {
  private static final int MAX_ATTEMPTS = 3;

  private final SshTarget target;
  private final KnownHosts keys;
  private final Secrets secrets;
  private final KeyConfirmations confirmations;
  private final LoginBanner banner;
  private int attempts;
  private boolean hasSentPassword;
  private boolean isWithheld;
  private String password = "";

  LoginDialogue(
      SshTarget target,
      KnownHosts keys,
      Secrets secrets,
      KeyConfirmations confirmations,
      LoginBanner banner) {
    this.banner = banner;
    this.target = target;
    this.keys = keys;
    this.secrets = secrets;
    this.confirmations = confirmations;
  }

  /// Whether a secret was needed but not sent, because the host's key is new.
  boolean isWithheld() {
    return isWithheld;
  }

  boolean wasPasswordWanted() {
    return isWithheld || attempts > 0;
  }

  boolean hasSentPassword() {
    return hasSentPassword;
  }

  private Optional<String> answer(String question) {
    if (keys.newKey().filter(key -> !confirmations.isConfirmed(key)).isPresent()) {
      isWithheld = true;
      return Optional.empty();
    }
    if (attempts >= MAX_ATTEMPTS) {
      return Optional.empty();
    }
    banner.show();
    var answer = secrets.password(target.display(), question, attempts++).map(String::new);
    hasSentPassword |= answer.isPresent();
    return answer;
  }

  @Override
  public boolean promptPassword(String message) {
    var answer = answer("password for " + target.display());
    password = answer.orElse("");
    return answer.isPresent();
  }

  @Override
  public String getPassword() {
    return password;
  }

  @Override
  public String @Nullable [] promptKeyboardInteractive(
      String destination, String name, String instruction, String[] prompts, boolean[] echoes) {
    banner.add(instruction);
    var answers = new String[prompts.length];
    for (int i = 0; i < prompts.length; i++) {
      var answer = answer(target.display() + ": " + prompts[i].strip());
      if (answer.isEmpty()) {
        return null;
      }
      answers[i] = answer.get();
    }
    return answers;
  }

  @Override
  public String getPassphrase() {
    return "";
  }

  @Override
  public boolean promptPassphrase(String message) {
    return false;
  }

  /// Called for changed keys only, because new ones are handled before.
  @Override
  public boolean promptYesNo(String message) {
    return false;
  }

  @Override
  public void showMessage(String message) {
    banner.add(message);
  }
}
