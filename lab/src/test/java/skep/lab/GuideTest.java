package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// All code blocks of docs/guide.md, in their order, with the product's defaults and without AOT
/// caches. The servers are like rented ones, 100 ms away, and run Debian sid with sudo-rs. pebble
/// stands in for Let's Encrypt. The fourth host builds the images and has the S3 server.
///
/// The [RunbookDrills] then continue on the same swarm.
@Tag("slow")
@OrderedSteps
@SuppressWarnings("NullAway.Init") // set before a step needs them
final class GuideTest {
  private static final String PAGE = "guide.md";

  private final List<String> followed = new ArrayList<>();
  @AutoClose private Lab lab;
  @AutoClose private HttpsReceiver receiver;

  @AutoClose("disconnect")
  private Operator operator;

  private S3Server s3;
  private Newcomer reader;
  private RunbookDrills drills;

  /// The S3 server ends with its host.
  @BeforeAll
  void rent_hosts(@TempDir Path home) throws Exception {
    lab = Lab.recreate(4, "--rough", "--sid-root", "h1,h2,h3");
    lab.hosts().subList(0, 3).forEach(GuideTest::assertHasCurrentPrograms);
    operator = Operator.at(home);
    s3 = S3Server.start(lab.host(4));
    receiver = HttpsReceiver.start(lab);
    prepare();
  }

  @Test
  @Order(1)
  void the_guide_works_as_written() {
    assertThat(follow("Hosts")).contains("private address " + lab.host(1).address(), "quorum 3/3");
    reader.choosesTheLabsCa();
    assertThat(follow("The first deployment")).contains(lab.host(1).publicAddress() + ":8080");
    reader.writesAnOrder();
    assertThat(follow("HTTPS")).contains("https://app.example.com", "index page");
    assertThat(follow("Variables")).contains("DB_PASSWORD", "LOG_LEVEL");
    reader.types("rm .env").ok();
    s3.awaitReady();
    assertThat(follow("Backups")).contains("FALLBACK").doesNotContain("LOST", "warning");
    assertThat(follow("Notices")).contains("0 problems", "verified").doesNotContain("GAP");
    Await.within(Newcomer.SOON, "a notice arrives", () -> !receiver.bodies().isEmpty());
    reader.writeVersion("from-ci");
    follow("Team and CI");
    assertEachHostServes("from-ci");
    reader.writeVersion("two");
    assertThat(follow("Staging")).contains("https://staging.example.com").doesNotContain("warning");
    assertEachHostServes("two");
    assertThat(follow("What happened last night"))
        .contains("shop_web", "REQUESTS", "ubuntu@docker-node0")
        .doesNotContain("unknown@");
    reader.findsTheOrder();

    assertThat(ManualBlock.headings(PAGE))
        .filteredOn(heading -> !ManualBlock.under(PAGE, heading).isEmpty())
        .containsExactlyElementsOf(followed);
  }

  @Test
  @Order(2)
  void a_dead_host_with_data() {
    drills = RunbookDrills.afterTheGuide(reader);
    drills.replaceDatabaseHost();
  }

  @Test
  @Order(3)
  void a_lost_quorum() {
    drills.recoverQuorum();
  }

  @Test
  @Order(4)
  void a_bad_deploy() {
    drills.undoBadDeploy();
  }

  @Test
  @Order(5)
  void everything_lost() {
    drills.restoreOnNewSwarm();
  }

  private static void assertHasCurrentPrograms(Host server) {
    assertThat(server.exec("sh", "-c", "sudo --version 2>&1").ok()).startsWith("sudo-rs ");
    assertThat(server.exec("sh", "-c", "sshd -V 2>&1").ok())
        .as("OpenSSH 10 or later")
        .containsPattern("^OpenSSH_[1-9]\\d\\.");
  }

  private void prepare() {
    lab.host(4).exec("ufw", "allow", "8333/tcp").ok();
    lab.distance(Duration.ofMillis(100));
    reader = new Newcomer(operator.home(), lab, lab.host(4));
    reader.replaces("root", "ubuntu");
    reader.replaces("s3.example.com", s3.url());
    reader.replaces("hooks.example.com", receiver.authority());
    reader.replaces("curl", reader.curl(lab.host(2)));
    var staging = "echo %s staging.example.com >>/etc/hosts".formatted(lab.host(1).publicAddress());
    for (int number = 1; number <= 3; number++) {
      reader.replaces("192.0.2.1" + number, lab.host(number).publicAddress());
      lab.host(number).exec("sh", "-c", staging).ok();
    }
  }

  private void assertEachHostServes(String version) {
    for (var host : lab.hosts().subList(0, 3)) {
      assertThat(reader.requestsVersion(host).ok()).isEqualTo(version);
    }
  }

  private String follow(String heading) {
    followed.add(heading);
    return reader.follows(ManualBlock.under(PAGE, heading));
  }
}
