package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/// The user behind a process of root. `SUDO_USER` is not read, because anybody can set it.
final class ProcessLogin {
  private static final long UNSET = 0xffff_ffffL;
  private static final int ANCESTORS_MAX = 64;
  private static final Pattern STATUS = Pattern.compile("(?ms)^PPid:\\s+(\\d+)$.*^Uid:\\s+(\\d+)");

  private ProcessLogin() {}

  /// The login uid that PAM gave the session, or else the uid of the nearest ancestor that is not
  /// root's; empty if there is none.
  ///
  /// @param proc where procfs is mounted
  static Optional<Long> uid(Path proc, long pid) throws IOException {
    var file = proc.resolve(pid + "/loginuid");
    long login = Files.exists(file) ? Long.parseLong(Files.readString(file).strip()) : UNSET;
    if (login != UNSET && login != 0) {
      return Optional.of(login);
    }
    long next = pid;
    for (int i = 0; i < ANCESTORS_MAX && next > 1; i++) {
      var status = STATUS.matcher(Files.readString(proc.resolve(next + "/status"), ISO_8859_1));
      if (!status.find()) {
        break;
      }
      long uid = Long.parseLong(status.group(2));
      if (uid != 0) {
        return Optional.of(uid);
      }
      next = Long.parseLong(status.group(1));
    }
    return Optional.empty();
  }
}
