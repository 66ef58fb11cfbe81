package skep.cluster.api.users;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SshdRulesTest {
  private static SshdRules rules(String settings) {
    return new SshdRules("m1", List.of(settings.split(";", -1)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "pubkeyauthentication yes;forcecommand none;chrootdirectory none;authenticationmethods any",
        "authorizedkeysfile .ssh/authorized_keys .ssh/authorized_keys2",
        "allowusers ops;allowusers skep-*",
        "allowusers skep-access@10.*;denyusers guest;denyusers *@10.9.*",
        "authenticationmethods publickey password"
      })
  void these_settings_let_users_in(String settings) {
    assertThat(rules(settings).problems()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "allowusers root;allowusers ops, add skep-access to AllowUsers",
    "allowgroups ssh, add skep-access to AllowGroups",
    "denyusers skep-??????, out of DenyUsers",
    "maxsessions 2, MaxSessions 10",
    "pubkeyauthentication no, PubkeyAuthentication yes",
    "'authenticationmethods publickey,password', AuthenticationMethods publickey",
    "authorizedkeysfile /etc/ssh/keys/%u, AuthorizedKeysFile .ssh/authorized_keys",
    "forcecommand /usr/bin/recorder, ForceCommand none",
    "chrootdirectory /srv, ChrootDirectory none"
  })
  void these_keep_them_out(String settings, String fix) {
    assertThat(rules(settings).problems())
        .singleElement()
        .satisfies(check -> assertThat(check.fix()).contains(fix));
  }
}
