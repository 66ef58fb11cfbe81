package skep.bootstrap.host;

import skep.base.BootId;
import skep.bootstrap.host.HostException.Reason;

/// Reboots a host, and tells one of its boots from the next.
public record HostBoot(RemoteHost host) {
  /// Prints the signs that [RebootNeed#of] reads: the marks of Debian, Ubuntu and openSUSE, the
  /// verdict of Fedora's and RHEL's tool, and the kernels. A removed kernel may leave its
  /// directory, but not its modules.
  private static final String SIGNS =
      """
      if [ -e /run/reboot-required ] || [ -e /run/reboot-needed ]; then echo marked; fi
      if command -v needs-restarting >/dev/null; then LC_ALL=C needs-restarting -r || true; fi
      echo "running $(uname -r)"
      for modules in /lib/modules/*/kernel; do
        if [ -d "$modules" ]; then echo "installed $(basename "${modules%/kernel}")"; fi
      done
      """;

  /// What a shell or ssh exits with when a signal or the end of the connection has stopped it.
  private static final int FIRST_SIGNAL_EXIT = 128;

  public String id() throws HostException {
    var outcome = host.run(Script.asUser("cat " + BootId.FILE));
    var id = outcome.out().strip();
    if (!id.matches("[0-9a-f-]{36}")) {
      throw new HostException(Reason.FAILED, "cannot read its boot id: " + outcome.complaint(), "");
    }
    return id;
  }

  public RebootNeed need() throws HostException {
    return RebootNeed.of(host.run(Script.asRoot(SIGNS)).out().lines().toList());
  }

  /// Starts a reboot, unless the boot `id` is over. The connection may end before the command does,
  /// so only another [#id] proves a reboot.
  public void reboot(String id) throws HostException {
    var script =
        """
        [ "$(cat %s)" = %s ] || exit 0
        if [ -d /run/systemd/system ]; then
          systemctl reboot || [ "$(systemctl is-system-running)" = stopping ]
        else reboot; fi
        """
            .formatted(BootId.FILE, Script.quoted(id));
    try {
      var outcome = host.run(Script.asRoot(script));
      if (outcome.exit() > 0 && outcome.exit() < FIRST_SIGNAL_EXIT) {
        throw new HostException(Reason.FAILED, outcome.complaint(), "");
      }
    } catch (HostException e) {
      if (e.reason() != Reason.UNREACHABLE && e.reason() != Reason.TIMED_OUT) {
        throw e;
      }
    }
  }
}
