package skep.shell.system;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import skep.base.Inodes;
import skep.bootstrap.plan.Deletions;
import skep.health.NodeHealth;
import skep.model.ResourceUse.ResourceKind;

/// Problems of the machine that a daemon runs on. Pure.
public final class HostFindings {
  private static final long MIB = 1024L * 1024;

  /// The log and its snapshots of a swarm of some size; less, and a manager stops soon.
  private static final long LEAST_FREE = 100 * MIB;

  private static final long ROOMY = 1024 * MIB;

  /// Starts the daemon, now and at boot.
  public static final String INSTALL_SERVICE = "sudo skep install --service";

  /// Ends the fix for a manager that cannot be reached.
  static final String READDRESS =
      "; if its address has changed, there: skep swarm readdress --advertise-addr ADDRESS";

  private HostFindings() {}

  /// The machine's Docker Engine.
  public sealed interface Engine {
    /// @param swarm its own swarm mode: `inactive`, else it is in the way
    record Answers(String socket, String version, String swarm) implements Engine {}

    /// @param fix what the one who could not connect suggests
    record Silent(String why, String fix) implements Engine {}
  }

  public static List<Finding> engine(Engine engine) {
    return switch (engine) {
      case Engine.Silent(var why, var fix) -> List.of(Finding.fail(DoctorCheck.ENGINE, why, fix));
      case Engine.Answers(var socket, var version, var swarm) ->
          List.of(
              Finding.ok(DoctorCheck.ENGINE, "Docker Engine " + version + " at " + socket),
              swarm.isEmpty() || swarm.equals("inactive")
                  ? Finding.ok(DoctorCheck.SWARM_MODE, "Docker's own is off")
                  : Finding.fail(
                      DoctorCheck.SWARM_MODE,
                      "Docker's own is " + swarm + "; two swarms would run on this host",
                      Deletions.SWARM_MODE));
    };
  }

  /// @param free bytes that root may still write
  public static Finding disk(String directory, long free, Inodes inodes) {
    var use = ResourceKind.INODES.use(directory, inodes.total() - inodes.free(), inodes.total());
    if (use.isShort(false)) {
      return Finding.fail(
          DoctorCheck.DISK,
          "%d of %d inodes free for %s".formatted(inodes.free(), inodes.total(), directory),
          NodeHealth.freeInodes(directory));
    }
    var found = "%d MiB free for %s".formatted(free / MIB, directory);
    var fix = "docker system df; du -xh -d1 " + directory;
    if (free < LEAST_FREE) {
      return Finding.fail(DoctorCheck.DISK, found + ", " + LEAST_FREE / MIB + " are needed", fix);
    }
    return free < ROOMY
        ? Finding.note(DoctorCheck.DISK, found, fix)
        : Finding.ok(DoctorCheck.DISK, found);
  }

  /// Whether a member's daemon comes back after a reboot.
  ///
  /// @param isSystemd whether systemd runs the host: skep can only install a unit there
  public static Finding boot(boolean isStartedAtBoot, boolean isSystemd) {
    if (isStartedAtBoot) {
      return Finding.ok(DoctorCheck.BOOT, "the daemon starts at boot");
    }
    var found = "nothing starts the daemon after a reboot";
    return isSystemd
        ? Finding.fail(DoctorCheck.BOOT, found, INSTALL_SERVICE)
        : Finding.note(DoctorCheck.BOOT, found, "have this host's init system run `skep daemon`");
  }

  /// Whether the Engine comes back after a reboot.
  ///
  /// @param state `yes`, `no`, or empty if that is not known
  static Finding dockerBoot(String state, boolean isSystemd) {
    var fix = isSystemd ? "sudo systemctl enable docker" : "sudo rc-update add docker default";
    return switch (state) {
      case "yes" -> Finding.ok(DoctorCheck.BOOT, "Docker starts at boot");
      case "no" -> Finding.fail(DoctorCheck.BOOT, "nothing starts Docker after a reboot", fix);
      default -> Finding.skipped(DoctorCheck.BOOT, "cannot tell whether Docker starts at boot");
    };
  }

  /// A port that may be in use.
  ///
  /// @param isFree whether it is unused on this machine
  public record LocalPort(int port, boolean isFree) {}

  /// On a host that is in no swarm yet.
  public static Finding ports(List<LocalPort> ports) {
    var held = ports.stream().filter(port -> !port.isFree()).toList();
    if (held.isEmpty()) {
      return Finding.ok(DoctorCheck.OWN_PORTS, listed(ports) + " are free");
    }
    return Finding.fail(
        DoctorCheck.OWN_PORTS,
        listed(held) + (held.size() == 1 ? " is" : " are") + " held by another program",
        "ss -ltnp 'sport = :%d'".formatted(held.getFirst().port()));
  }

  private static String listed(List<LocalPort> ports) {
    return ports.stream().map(port -> port.port() + "/tcp").collect(Collectors.joining(", "));
  }

  /// A manager's port as tried from here.
  ///
  /// @param trouble why it cannot be reached; empty: it can
  public record Dialled(String manager, String address, String trouble) {}

  /// On a host that is in a swarm.
  public static List<Finding> dialled(List<Dialled> tries) {
    var findings = new ArrayList<Finding>();
    for (var one : tries) {
      if (!one.trouble().isEmpty()) {
        findings.add(
            Finding.fail(
                DoctorCheck.OWN_PORTS,
                one.manager() + " cannot be reached at " + one.address() + ": " + one.trouble(),
                "on %s: let this host in to %s/tcp"
                        .formatted(
                            one.manager(),
                            one.address().substring(one.address().lastIndexOf(':') + 1))
                    + READDRESS));
      }
    }
    if (findings.isEmpty() && !tries.isEmpty()) {
      findings.add(
          Finding.ok(
              DoctorCheck.OWN_PORTS, "all " + tries.size() + " of the managers can be reached"));
    }
    return findings;
  }
}
