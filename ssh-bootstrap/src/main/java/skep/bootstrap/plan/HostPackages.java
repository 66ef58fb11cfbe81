package skep.bootstrap.plan;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import skep.bootstrap.host.FactsScript;
import skep.bootstrap.host.HostFacts;

/// Commands that install Docker and the other programs of a node from a distribution's packages.
public final class HostPackages {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /// Packages that `docker.io` only recommends: the client, which is separate since Debian 13, and
  /// AppArmor's parser, without which no container starts on a kernel that has AppArmor enabled.
  private static final String APT_EXTRAS =
      " iptables ca-certificates $(apt-cache pkgnames docker-cli | grep -x docker-cli)"
          + " $(grep -qs Y /sys/module/apparmor/parameters/enabled && echo apparmor)";

  /// Waits up to three minutes for the jobs of a first boot, because apt's own lock timeout does
  /// not cover the package lists. After a failed update, the existing lists may still be good
  /// enough.
  private static final String APT_UPDATE =
      """
      export DEBIAN_FRONTEND=noninteractive
      for try in $(seq 36); do
        update=$(LC_ALL=C apt-get -qq update 2>&1) && break
        case $update in *'Could not get lock'*) sleep 5 ;; *) break ;; esac
      done
      """;

  /// A failed step shows only its last lines, so the update's error is printed at the end.
  private static final String APT_FAILURE =
      " || { echo \"$update\" | sed -n 's/^E:/apt-get update:/p' | head -n 1; exit 1; }";

  /// Only copies and backups of volumes need these.
  private static final List<String> OPTIONAL = List.of("rsync", "restic");

  /// Only encryption between nodes needs these. `wireguard-go` counts as missing only on a host
  /// without the kernel's module.
  private static final List<String> TUNNEL = List.of("wg", "wireguard-go");

  private HostPackages() {}

  public static List<String> missingForTunnel(HostFacts facts) {
    return TUNNEL.stream().filter(facts.platform().missingPrograms()::contains).toList();
  }

  public static boolean lacksNft(HostFacts facts) {
    return facts.platform().missingPrograms().contains("nft");
  }

  /// The packages of some programs, for people.
  public static String names(HostFacts.Platform platform, List<String> programs) {
    return programs.stream()
        .map(program -> packageOf(platform, program))
        .collect(Collectors.joining(" and "));
  }

  /// Where the packages for the tunnel come from, if the distribution itself lacks them.
  static String tunnelSource(HostFacts.Platform platform) {
    return isEnterpriseLinux(platform) && platform.os().matches("\\D+[78]")
        ? " (wireguard-tools is in EPEL, and the kernel's module in ELRepo's kmod-wireguard)"
        : "";
  }

  /// Installs nftables, and fails unless the kernel accepts the rules that guard the ports of
  /// tasks.
  static Work.Shell guardInstallation(HostFacts.Platform platform) {
    var nft = installation(platform, List.of("nft"));
    var check =
        FactsScript.GUARD_CHECK
            + "error=$(guard_error); [ -z \"$error\" ] || { echo \"%s: $error\"; exit 1; }"
                .formatted(SoftwareChecks.NO_GUARD);
    return new Work.Shell(check, nft.action(), check, TIMEOUT);
  }

  static List<String> missingOptional(HostFacts facts) {
    return OPTIONAL.stream().filter(facts.platform().missingPrograms()::contains).toList();
  }

  /// The missing programs that a node needs, except `nft`, which has its own step, and a client
  /// that comes with a missing Engine.
  static List<String> missing(HostFacts facts) {
    return facts.platform().missingPrograms().stream()
        .filter(program -> !OPTIONAL.contains(program) && !TUNNEL.contains(program))
        .filter(program -> !program.equals("nft"))
        .filter(program -> !program.equals("docker") || facts.docker().isInstalled())
        .toList();
  }

  /// The commands that install the Engine from Docker's repository, on distributions that have
  /// none. Their package `docker` is Podman.
  static Optional<String> repositorySteps(HostFacts.Platform platform) {
    if (!isEnterpriseLinux(platform)) {
      return Optional.empty();
    }
    // Since release 10, the modules for dockerd's firewall rules are not installed by default.
    var modules =
        platform.os().matches("(rhel|rocky|almalinux|centos)[1-9]\\d")
            ? " kernel-modules-extra-$(uname -r)"
            : "";
    return Optional.of(
        "sudo dnf -y install dnf-plugins-core && sudo dnf config-manager --add-repo"
            + " https://download.docker.com/linux/"
            + (platform.os().startsWith("centos") ? "centos" : "rhel")
            + "/docker-ce.repo && sudo dnf -y install docker-ce docker-ce-cli containerd.io"
            + modules);
  }

  private static boolean isEnterpriseLinux(HostFacts.Platform platform) {
    return platform.os().matches("(rhel|rocky|almalinux|centos|ol)\\d*");
  }

  /// skep adds no repository to a host by itself.
  private static String missingText(HostFacts.Platform platform, List<String> programs) {
    if (TUNNEL.containsAll(programs)) {
      return "$p is still missing (encryption needs %s%s; --encrypt=false turns it off)"
          .formatted(names(platform, programs), tunnelSource(platform));
    }
    if (!programs.contains("restic") || !isEnterpriseLinux(platform)) {
      return "$p is still missing";
    }
    return "$p is still missing (restic is in EPEL: %s, then sudo dnf install restic)"
        .formatted(
            platform.os().matches("(rhel|ol)\\d*")
                ? "enable that repository"
                : "sudo dnf install epel-release");
  }

  /// The command for people who install the programs themselves.
  static String hint(HostFacts.Platform platform, List<String> programs) {
    return platform.packages().isEmpty()
        ? "install " + String.join(", ", programs)
        : "sudo " + command(platform, programs);
  }

  static Work.Shell installation(HostFacts.Platform platform, List<String> programs) {
    var action = command(platform, programs);
    if (platform.packages().equals("apt")) {
      // A new server often still runs its first unattended upgrade.
      action =
          APT_UPDATE
              + action
              + (programs.contains("dockerd") ? APT_EXTRAS : "")
              + " --no-install-recommends --no-remove -o DPkg::Lock::Timeout=300"
              + APT_FAILURE;
    }
    var check =
        "for p in %s; do command -v $p >/dev/null || { echo \"%s\"; exit 1; }; done"
            .formatted(String.join(" ", programs), missingText(platform, programs));
    return new Work.Shell(check, action, check, TIMEOUT);
  }

  /// Installs one program after the other, because a distribution may lack one. A failure ends with
  /// one line that quotes the package manager's errors, or else its last line.
  public static Work.Shell attempt(HostFacts.Platform platform, List<String> programs) {
    var all = installation(platform, programs);
    var action = new StringBuilder("errors=\n");
    for (var program : programs) {
      action.append(
          """
          p=%s
          output=$( (%s) 2>&1) || errors="${errors:+$errors; }%s: $(printf '%%s\\n' "$output" |
            awk '/^(E:|Error|ERROR|error|No match|apt-get update:)/ && n++ < 3 { text = text (text ? " | " : "") $0 }
              END { print text ? text : $0 }')"
          """
              .formatted(
                  program,
                  installation(platform, List.of(program)).action(),
                  missingText(platform, List.of(program))));
    }
    action.append("[ -z \"$errors\" ] || { printf '%s\\n' \"$errors\"; exit 1; }");
    return new Work.Shell(all.probe(), action.toString(), all.verify(), all.limit());
  }

  private static String command(HostFacts.Platform platform, List<String> programs) {
    var install =
        switch (platform.packages()) {
          case "apt" -> "apt-get -y -q install ";
          case "zypper" -> "zypper -n install ";
          case "apk" -> "apk add ";
          case "pacman" -> "pacman -S --needed --noconfirm ";
          default -> platform.packages() + " -y install ";
        };
    return install
        + programs.stream()
            .map(program -> packageOf(platform, program))
            .distinct()
            .collect(Collectors.joining(" "));
  }

  private static String packageOf(HostFacts.Platform platform, String program) {
    var manager = platform.packages();
    boolean isRedHat = manager.equals("dnf") || manager.equals("yum");
    return switch (program) {
      case "dockerd" -> enginePackage(platform);
      case "docker" -> clientPackage(platform);
      case "nft" -> "nftables";
      case "wg" -> "wireguard-tools";
      case "ip", "bridge" -> isRedHat ? "iproute" : "iproute2";
      case "nsenter" -> "util-linux";
      case "sysctl" -> isRedHat || manager.equals("pacman") ? "procps-ng" : "procps";
      default -> program;
    };
  }

  private static String enginePackage(HostFacts.Platform platform) {
    if (platform.packages().equals("apt")) {
      return "docker.io";
    }
    return platform.packages().matches("dnf|yum") && !platform.os().startsWith("amzn")
        ? "moby-engine"
        : "docker";
  }

  private static String clientPackage(HostFacts.Platform platform) {
    if (repositorySteps(platform).isPresent()) {
      return "docker-ce-cli";
    }
    return platform.os().matches("debian(1[3-9])?|alpine.*|fedora.*")
        ? "docker-cli"
        : enginePackage(platform);
  }
}
