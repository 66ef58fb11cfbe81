package skep.base;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// The random id that Linux makes at each boot.
public final class BootId {
  public static final Path FILE = Path.of("/proc/sys/kernel/random/boot_id");

  private BootId() {}

  /// Empty on other systems. The daemon's systemd unit passes the id on, without its hyphens.
  public static Optional<String> ofThisHost() {
    var given = System.getenv("SKEP_BOOT_ID");
    if (given != null) {
      return Optional.of(given.replaceFirst("^(\\w{8})(\\w{4})(\\w{4})(\\w{4})", "$1-$2-$3-$4-"));
    }
    try {
      return Optional.of(Files.readString(FILE).strip());
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
