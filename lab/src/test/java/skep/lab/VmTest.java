package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.lab.Vm.TIMEOUT;
import static skep.lab.Vm.ssh;
import static skep.lab.Vm.vm;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Debian 13 with its own kernel, in an emulated machine (`lab/vm`): it is bootstrapped, gets a
/// service, loses its power, and boots on an older CPU.
@Tag("slow")
@Tag("long")
@Timeout(value = 2, unit = TimeUnit.HOURS)
final class VmTest {
  /// Each request takes time from the guest's only CPU.
  private static final Duration POLL = Duration.ofSeconds(5);

  @TempDir Path home;

  @Test
  void a_server_recovers_from_a_power_cut_on_an_older_cpu() throws IOException {
    var check = vm("check");
    assumeTrue(check.exit() == 0, check.stderr().strip());
    var program = Skep.program();
    var lab = Lab.recreate(1);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vm("kill"), "vm-kill"));
    try {
      var spare = imageWithOwnLayer(lab);
      var secret = Files.writeString(home.resolve("secret"), "acknowledged");
      vm("build").ok();
      vm("reset").ok();
      boot("Haswell");
      assertThat(ssh("cat /etc/debian_version")).startsWith("13.");
      assertThat(ssh("sudo docker info -f '{{.CgroupVersion}} {{.CgroupDriver}}'"))
          .isEqualTo("2 systemd");
      ssh("sudo usermod -aG root ops"); // or each request starts a JVM through sudo

      skep(program, "bootstrap apply --yes vm");
      skep(program, "service create -d --name web --hostname web -p 8080:80 " + lab.image("nginx"));
      var url = "http://" + lab.address().replaceFirst("\\d+$", "50:8080");
      awaitPage(url);
      // No container is created from this image, which would sync its disk.
      skep(program, "image push --input %s spare:1".formatted(spare));
      var secretId = skep(program, "secret create last " + secret);
      ssh("echo lost >unsynced");
      vm("kill").ok();

      boot("Westmere");
      awaitPage(url);

      assertThat(ssh("grep -cw avx /proc/cpuinfo; cat unsynced 2>/dev/null; true")).isEqualTo("0");
      assertThat(skep(program, "secret inspect last")).contains(secretId);
      assertThat(skep(program, "image ls")).contains("spare");
      assertThat(
              ssh(
                  "sudo docker run --rm --network none $(sudo docker images -q skep.local/spare)"
                      + " cat /proof"))
          .isEqualTo("on disk");
      assertThat(ssh("systemctl show --value -p NRestarts skep")).isEqualTo("0");
      assertThat(skep(program, "bootstrap plan")).doesNotContain("bring", "install", "restart");

      ssh("sudo systemctl stop skep");
      assertThat(ssh("systemctl show --value -p ActiveState skep")).isEqualTo("inactive");
      ssh("systemd-analyze verify skep.service skep-netns.service");
      vm("reset").ok(); // after a failure the disk stays, to be inspected
    } finally {
      vm("kill");
      Skep.scrap(lab);
    }
  }

  /// An archive of `spare:1`, made on the lab's ordinary host.
  private Path imageWithOwnLayer(Lab lab) throws IOException {
    var host = lab.host(1);
    host.exec(
            TIMEOUT,
            "sh",
            "-ec",
            """
            docker run --name spare %s sh -c 'echo on disk >/proof'
            docker commit spare spare:1
            docker save -o /root/spare.tar spare:1
            """
                .formatted(lab.image("nginx")))
        .ok();
    var root = Lab.run(TIMEOUT, List.of("root", host.name())).ok();
    return Files.copy(Path.of(root, "root/spare.tar"), home.resolve("spare.tar"));
  }

  private static void boot(String cpu) {
    progress("boot on " + cpu);
    vm("start", cpu).ok();
    vm("wait").ok();
  }

  private static void awaitPage(String url) {
    progress("wait for " + url);
    var curl = List.of("curl", "-s", "--noproxy", "*", "--max-time", "60", url);
    Await.within(
        TIMEOUT,
        url + " responds",
        () -> {
          LockSupport.parkNanos(POLL.toNanos());
          return Result.of(TIMEOUT, curl).stdout().contains("this is web index page");
        });
  }

  /// Runs the packaged program on this machine, as an operator does.
  private String skep(Path program, String line) {
    progress("skep " + line);
    var start =
        Stream.of(
            "env",
            "HOME=" + home,
            "JAVA_HOME=" + System.getProperty("java.home"),
            "SKEP_AOT=0",
            "SKEP_RUNTIME_MIRROR=off",
            "SKEP_SSH_CONFIG=" + vm("ssh-config").ok(),
            program.toString());
    return Result.of(TIMEOUT, Stream.concat(start, Stream.of(line.split(" "))).toList()).ok();
  }

  /// The test runs for long, so its log shows where it is.
  private static void progress(String step) {
    System.out.printf("VmTest %tT %s%n", LocalTime.now(ZoneOffset.UTC), step);
  }
}
