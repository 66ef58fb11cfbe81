package skep.project.origin;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.project.origin.Checkout.OriginMatch;

final class CheckoutTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "https://git.example/acme/shop",
        "https://GIT.example:443/Acme/shop.git/",
        "https://ann:hunter2@git.example/acme/shop.git",
        "https://ann:hun@t/er2@git.example/acme/shop.git",
        "https://ann:hun?ter2@git.example/acme/shop.git",
        "https://git.example/acme/shop.git?token=a@hunter2",
        "persistent::https://hunter2@git.example/scm/acme/shop",
        "https://git.example/acme/_git/shop",
        "git@git.example:acme/shop.git",
        "git@ssh.git.example:v3/acme/shop",
        "git.example:/acme/shop",
        "ssh://git@git.example:2222/acme/shop.git"
      })
  void all_urls_of_a_remote_have_one_name(String url) {
    assertThat(GitRemote.name(url)).isEqualTo("git.example/acme/shop");
  }

  @ParameterizedTest
  @ValueSource(strings = {"https://ann:h/un?ter2@git.example/shop", "ext::ssh -i hunter2 host %S"})
  void a_url_that_is_not_understood_has_no_name(String url) {
    assertThat(GitRemote.name(url)).isEmpty();
  }

  /// Each side is `REMOTES;FIRST-COMMIT;PATH`.
  @ParameterizedTest
  @CsvSource({
    "h/a/shop;1;, h/a/shop;1;, SAME",
    "h/a/shop;1;, h/a/shop;;, SAME",
    "h/a/shop;1;, h/me/shop h/a/shop;1;, SAME",
    "h/a/shop;1;, alias/a/shop;1;, SAME",
    "h/a/shop;1;, file:/srv/shop;1;, SAME",
    ";1;, file:/srv/shop;1;, SAME",
    "file:/srv/shop;;, file:/srv/shop;1;, SAME",
    "h/a/shop;1;deploy, h/a/shop;1;test, OTHER",
    "h/a/shop;1;, h/a/blog;1;, OTHER",
    "h/a/shop;1;, other/a/shop;2;, OTHER",
    "h/a/shop;;, h/a/blog;;, OTHER",
    ";1;, ;2;, OTHER",
    "h/a/shop;;, ;1;, UNCERTAIN",
    "h/a/shop;1;, ;;, UNCERTAIN",
    ";;, ;;, SAME",
    ";;, h/a/shop;1;, SAME"
  })
  void checkouts_are_compared(String stored, String here, OriginMatch expected) {
    assertThat(checkout("a", here).match(checkout("a", stored).location())).isEqualTo(expected);
    assertThat(checkout("b", here).match(checkout("a", stored).location()))
        .isEqualTo(stored.equals(";;") ? OriginMatch.UNCERTAIN : expected);
  }

  private static Checkout checkout(String machine, String text) {
    var parts = text.split(";", -1);
    var remotes = parts[0].isEmpty() ? List.<String>of() : List.of(parts[0].split(" "));
    return new Checkout(machine, Path.of("/"), remotes, parts[1], parts[2]);
  }
}
