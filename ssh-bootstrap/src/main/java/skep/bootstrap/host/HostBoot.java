package skep.bootstrap.host;

import java.nio.file.Path;
import skep.bootstrap.host.HostException.Reason;

/// Reboots a host, and tells one of its boots from the next.
public record HostBoot(RemoteHost host) {
  /// The kernel makes a new random id at each boot.
  public static final Path ID_FILE = Path.of("/proc/sys/kernel/random/boot_id");

  /// The marks of Debian, Ubuntu and openSUSE, and the verdict of Fedora's and RHEL's tool.
  private static final String IS_REQUIRED =
      """
      if [ -e /run/reboot-required ] || [ -e /run/reboot-needed ]; then exit 0; fi
      command -v needs-restarting >/dev/null && needs-restarting -r | grep -q '^Reboot is required'
      """;

  /// What a shell or ssh exits with when a signal or the end of the connection has stopped it.
  private static final int FIRST_SIGNAL_EXIT = 128;

  public String id() throws HostException {
    var outcome = host.run(Script.asUser("cat " + ID_FILE));
    var id = outcome.out().strip();
    if (!id.matches("[0-9a-f-]{36}")) {
      throw new HostException(Reason.FAILED, "cannot read its boot id: " + outcome.complaint(), "");
    }
    return id;
  }

  /// Whether the host's packages ask for a reboot.
  public boolean isRequired() throws HostException {
    return host.run(Script.asRoot(IS_REQUIRED)).isOk();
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
            .formatted(ID_FILE, Script.quoted(id));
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
