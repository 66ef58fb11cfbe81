package skep.base;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds and hides what may be a secret, for screens, histories and error messages.
///
/// In the words of other programs it errs on the side of hiding. In skep's own command lines it
/// leaves names and ids alone, because a user must see what a command acts on.
public final class SecretText {
  private static final String HIDDEN = "[hidden]";
  private static final String NAMES =
      "(?i:pass|pwd|(?<![a-z])pw|secret|token|key|credential|auth|private|salt|dsn|webhook|licen[cs]e)";
  private static final Pattern NAME = Pattern.compile(NAMES);
  private static final Pattern IN_MESSAGE =
      Pattern.compile("(" + NAMES + "\\w{0,20}=)[^\\s,&]+|(//)[^\\s/@]+(?=@)");

  /// A word of a command line, with its quotes.
  private static final Pattern WORD =
      Pattern.compile("(?s)(?:'[^']*'?|\"(?:\\\\.|[^\"])*+\"?|\\\\.|\\S)++");

  /// A secret variable and its value. The name must be in capitals, so `scale auth=3` is no match.
  private static final Pattern VARIABLE =
      Pattern.compile("(?s)((?=[A-Z\\d_]{1,80}=)" + NAMES + "\\w*(?<!_FILE)=).+");

  /// A name and its `=`. The padding at the end of a base64 word does not match.
  private static final Pattern ASSIGNMENT = Pattern.compile("[\\w.-]+=(?!=*$)");

  /// Some drivers take `USER:PASSWORD@HOST` without a scheme. `:PORT/` begins a path.
  private static final Pattern URL_PASSWORD =
      Pattern.compile("((?:://|^|=)[^\\s/:=]*:)(?!//|\\d{1,5}/)\\S*@(?!sha256:)");

  /// A long word of letters and digits, as generated secrets are.
  private static final Pattern GENERATED = Pattern.compile("(?=[\\w+=-]*\\d)[\\w+=-]{20,}");

  /// A short flag that takes a password only in these programs. A NUL stands between two words.
  private static final Pattern SHORT_FLAG =
      Pattern.compile(
          "(?s)\\b((?:redis|valkey)-cli.*?[\\s\0]-a[\\s\0]|(?:mysql|mariadb).*?[\\s\0]-p"
              + "|(?:mongo|sshpass).*?[\\s\0]-p[\\s\0]?)[^\0]+");

  /// `env set` up to its first value, and all that follows.
  private static final Pattern VALUES =
      Pattern.compile(
          "(?s)((?<![\\w-])env\\s(?:[^=]*\\s)?set\\s(?:.*?\\s)??)['\"]?(?!-)([^\\s=]*)=.*");

  /// Tokens, keys, passwords in URLs, and the words that usually stand beside a secret.
  private static final Pattern SECRET =
      Pattern.compile(
          "SKEPTKN-|SWMTKN-|SKEPKEY-|SWMKEY-|--token\\b|--webhook\\b|passw(or)?d|passphrase"
              + "|secret[_-]?key|api[_-]?key|(?:^|[\\s_-])token=|-----BEGIN|://[^\\s/:]*:[^\\s/]*@"
              + "|\\b(?:config|secrets?)[ :]+set\\b|\\benv\\b.*\\b(?:set|import)\\b",
          Pattern.CASE_INSENSITIVE);

  /// An assignment, or a command that reads a secret.
  private static final Pattern SECRET_INPUT =
      Pattern.compile(
          "(?:^|[\\s'\"=;&|(!]|\\s-[a-z]+)[A-Za-z_]\\w*=\\S"
              + "|\\bsecret\\s+(?:create|update)\\b|\\blogin\\b|\\bswarm\\s+unlock\\b");

  /// Names of variables that hold credentials, and that no program takes for a command or a path.
  private static final Pattern CREDENTIAL_NAME =
      Pattern.compile(
          "(?i)(?!GIT_|SSH_)(\\w*_)?(TOKEN|SECRET|PASS(WORD|WD|PHRASE)?|KEY|APIKEY|AUTH|SALT|DSN"
              + "|(DATABASE|DB|POSTGRES|MYSQL|MONGO(DB)?|REDIS|AMQP|SMTP)_UR[LI])");

  private SecretText() {}

  /// @param text `NAME=value` or any other word
  public static String word(String text) {
    var assignment = ASSIGNMENT.matcher(text);
    int equals = assignment.lookingAt() ? assignment.end() : 0;
    var name = text.substring(0, equals);
    var value = text.substring(equals);
    boolean isSecret =
        (NAME.matcher(name).find() && !name.endsWith("_FILE="))
            || ((value.contains(" ") || value.contains("=")) && NAME.matcher(value).find());
    if (isSecret) {
      return name + HIDDEN;
    }
    var withoutPassword = withoutPassword(text);
    return withoutPassword.equals(text)
        ? name + GENERATED.matcher(value).replaceAll(HIDDEN)
        : withoutPassword;
  }

  /// Also hides the word after a flag such as `--requirepass`.
  public static String command(List<String> words) {
    var shown = new ArrayList<String>();
    var before = "";
    for (var word : words) {
      boolean isValue =
          before.matches("-[^=]*") && NAME.matcher(before).find() && !word.startsWith("--");
      shown.add(isValue ? HIDDEN : word(word));
      before = word;
    }
    return SHORT_FLAG
        .matcher(String.join("\0", shown))
        .replaceAll("$1" + HIDDEN)
        .replace('\0', ' ');
  }

  /// A command line of skep without the values of `env set` and of secret variables, and without
  /// passwords in URLs.
  public static String line(String line) {
    return WORD.matcher(VALUES.matcher(line).replaceFirst("$1$2 [values hidden]"))
        .replaceAll(word -> Matcher.quoteReplacement(withoutValue(word.group())));
  }

  private static String withoutValue(String word) {
    var shown = VARIABLE.matcher(word).replaceFirst("$1" + HIDDEN);
    return word.contains("://") ? withoutPassword(shown) : shown;
  }

  private static String withoutPassword(String url) {
    return URL_PASSWORD.matcher(url).replaceAll("$1" + HIDDEN + "@");
  }

  /// An error message without the credentials that it quotes.
  public static String message(String text) {
    return IN_MESSAGE.matcher(text).replaceAll("$1$2***");
  }

  /// Whether [#line] hides something, or the line has a word that announces a secret.
  public static boolean isInLine(String line) {
    return SECRET.matcher(line).find() || !line(line).equals(line);
  }

  /// Whether [#command] hides something.
  public static boolean isInCommand(List<String> words) {
    return !command(words).equals(String.join(" ", words));
  }

  /// Whether text of unknown meaning, such as a line for `/bin/sh`, may hold a secret.
  public static boolean isInScript(String text) {
    var words = WORD.matcher(text).results().map(word -> word.group().replaceAll("['\"]", ""));
    return SECRET_INPUT.matcher(text).find() || isInCommand(words.toList());
  }

  /// Whether a variable is certainly a credential, so that its value cannot steer a program.
  public static boolean isCredentialName(String name) {
    return CREDENTIAL_NAME.matcher(name).matches();
  }
}
