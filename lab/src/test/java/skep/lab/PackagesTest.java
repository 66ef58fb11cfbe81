package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The jar, the tarball and the `.deb` of the built program each work on an operator's machine (h1)
/// against a host without Java (h2), and can be removed again.
@Tag("slow")
@OrderedSteps
final class PackagesTest {
  private static final String KEEPERS = "pgrep -f '[s]kep.Main __keeper'";

  @AutoClose private final BareHosts hosts = BareHosts.many(2);

  @BeforeAll
  void build(@TempDir Path dist) throws IOException {
    var build =
        List.of("env", "SKEP_PROGRAM=" + Skep.program(), "../packaging/build", dist.toString());
    Result.of(Operator.LIMIT, build).ok();
    try (var files = Files.list(dist)) {
      files.forEach(file -> hosts.host(1).install(file, "/root/dist/" + file.getFileName()));
    }
    assertThat(sh("cd dist; sha256sum -c SHA256SUMS")).hasLineCount(3);
    sh("ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519");
    sh("ssh-keyscan " + hosts.host(2).address() + " >.ssh/known_hosts");
    hosts.sh(2, "echo '%s' >>/root/.ssh/authorized_keys".formatted(sh("cat .ssh/id_ed25519.pub")));
    hosts.sh(2, "rm -rf /usr/lib/jvm");
  }

  @Test
  @Order(1)
  void the_jar_runs_on_the_machines_java() {
    var java = System.getProperty("java.home") + "/bin/java";

    assertThat(sh(java + " -jar dist/*.jar bootstrap plan " + hosts.login(2)))
        .contains("bring Java", "bring skep");
  }

  @Test
  @Order(2)
  void the_tarball_needs_no_java_and_leaves_nothing() {
    sh("rm -rf .cache/skep /usr/lib/jvm /usr/bin/java");
    sh("tar -xzf dist/*.tar.gz");
    assertHasManual("skep-*/share/doc/skep");
    sh("skep-*/skep install; rm -r skep-*");
    assertBootstraps();
    long logins = sh(KEEPERS).lines().count();

    assertThat(sh("skep uninstall --yes --purge"))
        .contains("kept SSH connections: " + logins)
        .endsWith("removed");

    hosts.await(1, "! " + KEEPERS);
    var places = "/usr/local/bin /usr/local/lib /usr/local/share .cache .config";
    assertThat(sh("find " + places + " -maxdepth 3 -name '*skep*'")).isEmpty();
  }

  @Test
  @Order(3)
  void the_deb_needs_no_java_and_is_left_to_apt() {
    sh("dpkg -x dist/*.deb unpacked; dpkg -i dist/*.deb");

    assertHasManual("unpacked/usr/share/doc/skep");
    sh("skep demo -- service create --name web --update-monitor 1ms -p 18080:80 nginx");
    assertBootstraps();
    assertThat(sh("dpkg -L skep"))
        .contains(
            "/etc/needrestart/conf.d/skep-package.conf",
            "/usr/share/man/man1/skep-up.1.gz",
            "/usr/share/bash-completion/completions/skep",
            "/usr/share/doc/skep/third-party/license/LGPL-3.0.txt",
            "/usr/share/doc/skep/third-party/LICENSE.txt");
    assertThat(sh("skep uninstall --yes")).contains("sudo apt remove skep");
    sh("dpkg -r skep; test ! -e /usr/lib/skep");
  }

  /// `DocumentLinksTest` checks the headings that links name, so only their files are checked here.
  private void assertHasManual(String directory) {
    var links =
        sh(
            """
            cd %s && grep -rHo --include='*.md' '](.[^):#]*[)#]' . | grep -v '](#' |
              sed 's/[^/]*:](//; s/.$//' | sort -u |
              while read -r file; do test -e "$file" && echo "ok $file" || echo "broken $file"; done
            """
                .formatted(directory));

    assertThat(links.lines())
        .contains("ok ./docs/guide.md", "ok ./docs/hosts/../../CHANGELOG.md")
        .allMatch(line -> line.startsWith("ok "));
  }

  private void assertBootstraps() {
    assertThat(sh("skep bootstrap apply --yes " + hosts.login(2))).contains("1 of 1 nodes ready");
    assertThat(sh("skep node ls")).contains("Leader");
  }

  private String sh(String script) {
    return hosts.sh(1, "export SKEP_AOT=0 SKEP_RUNTIME_MIRROR=off; cd; " + script);
  }
}
