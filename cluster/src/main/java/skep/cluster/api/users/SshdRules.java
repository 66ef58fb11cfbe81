package skep.cluster.api.users;

import static skep.model.User.ACCOUNT;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.protocol.UserRequests.LoginCheck;

/// Finds the settings of sshd that keep users out.
///
/// @param settings the lines of `sshd -T` for the users' account
public record SshdRules(String node, List<String> settings) {

  public List<LoginCheck> problems() {
    var problems = new ArrayList<LoginCheck>();
    for (var kind : List.of("Users", "Groups")) {
      var allowed = values("Allow" + kind);
      if (!allowed.isEmpty() && allowed.stream().noneMatch(it -> names(it.split("@", 2)[0]))) {
        problems.add(problem("Allow" + kind, "add " + ACCOUNT + " to Allow" + kind));
      }
      if (values("Deny" + kind).stream().anyMatch(SshdRules::names)) {
        problems.add(problem("Deny" + kind, "take " + ACCOUNT + " out of Deny" + kind));
      }
    }
    require(problems, "PubkeyAuthentication", "yes");
    require(problems, "AuthenticationMethods", "publickey", "any");
    require(problems, "AuthorizedKeysFile", ".ssh/authorized_keys", "%h/.ssh/authorized_keys");
    require(problems, "ForceCommand", "none");
    require(problems, "ChrootDirectory", "none");
    if (values("MaxSessions").stream().anyMatch(count -> count.matches("[0-7]"))) {
      problems.add(
          problem("MaxSessions", "set `MaxSessions 10` under `Match User " + ACCOUNT + "`"));
    }
    return problems;
  }

  /// @param accepted the setting must include one of them; the first is recommended
  private void require(List<LoginCheck> problems, String keyword, String... accepted) {
    var values = values(keyword);
    if (!values.isEmpty() && Stream.of(accepted).noneMatch(values::contains)) {
      var fix = "set `%s %s` under `Match User %s`".formatted(keyword, accepted[0], ACCOUNT);
      problems.add(problem(keyword, fix));
    }
  }

  private LoginCheck problem(String keyword, String fix) {
    return new LoginCheck(
        node,
        true,
        "sshd has `%s %s`".formatted(keyword, String.join(" ", values(keyword))),
        "in /etc/ssh/sshd_config, " + fix + "; then reload sshd");
  }

  private List<String> values(String keyword) {
    return settings.stream()
        .map(line -> List.of(line.strip().split("\\s+", -1)))
        .filter(words -> words.getFirst().equalsIgnoreCase(keyword))
        .flatMap(words -> words.stream().skip(1))
        .toList();
  }

  /// The account's group has the same name.
  private static boolean names(String pattern) {
    return ACCOUNT.matches(Pattern.quote(pattern).replace("*", "\\E.*\\Q").replace("?", "\\E.\\Q"));
  }
}
