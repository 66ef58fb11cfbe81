package skep.shell.terminal;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apache.commons.io.input.CloseShieldInputStream;
import skep.base.Subprocess;

/// Checks whether standard input and output are terminals.
public final class Terminals {
  private Terminals() {}

  /// @param descriptor 0: standard input, 1: standard output, 2: standard error
  public static boolean isTerminal(int descriptor) {
    try {
      var target = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor)).toString();
      return target.startsWith("/dev/pts/") || target.startsWith("/dev/tty");
    } catch (IOException | UnsupportedOperationException _) {
      if (descriptor == 2) {
        return Subprocess.system("sh", "-c", "test -t 2").stderr(Redirect.INHERIT).run().isOk();
      }
      // no /proc: ask Java, which checks both ends
      return Optional.ofNullable(System.console()).map(java.io.Console::isTerminal).orElse(false);
    }
  }

  /// Whether `in` is this process's standard input, and that is a terminal.
  public static boolean isTyped(InputStream in) {
    return in.equals(System.in) && isTerminal(0);
  }

  /// Whether `in` is this process's standard input, and that is at the start of a file with data.
  public static boolean isUnreadFile(InputStream in) {
    try {
      // Closing the stream would close the descriptor.
      var file = new FileInputStream(FileDescriptor.in).getChannel();
      return in.equals(System.in) && file.position() == 0 && file.size() > 0 && in.available() > 0;
    } catch (IOException _) {
      return false; // A pipe has no position.
    }
  }

  /// A view of `in` whose `close` leaves `in` open. On a terminal it also ends a waiting read,
  /// which would otherwise take the next line that is typed.
  public static InputStream borrow(InputStream in) {
    for (var device : isTyped(in) ? List.of("/dev/stdin", "/dev/tty") : List.<String>of()) {
      try {
        return Files.newInputStream(Path.of(device));
      } catch (IOException _) {
        // After `su`, the terminal's own device belongs to another user.
      }
    }
    return CloseShieldInputStream.wrap(in);
  }

  /// Whether this process may use its terminal: false for a background job of a shell. True where
  /// that is unknown.
  public static boolean isForeground() {
    try {
      var stat = Files.readString(Path.of("/proc/self/stat"));
      // After the name: state, parent, process group, session, terminal, its foreground group.
      var fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      return fields[2].equals(fields[5]);
    } catch (IOException _) {
      var state =
          Subprocess.system("ps", "-o", "stat=", "-p", "" + ProcessHandle.current().pid()).run();
      return !state.isOk() || state.stdout().contains("+");
    }
  }

  /// Whether another process reads it or writes to it.
  ///
  /// @param descriptor 0: standard input, 1: standard output
  public static boolean isPipe(int descriptor) {
    try {
      var target = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor)).toString();
      return target.startsWith("pipe:") || target.startsWith("socket:");
    } catch (IOException | UnsupportedOperationException _) {
      return !isSeekable(descriptor == 0 ? FileDescriptor.in : FileDescriptor.out);
    }
  }

  /// Tells files and disks from pipes and sockets without `/proc`, which macOS lacks.
  static boolean isSeekable(FileDescriptor descriptor) {
    try {
      // Closing the stream would close the descriptor.
      return new FileOutputStream(descriptor).getChannel().position() >= 0;
    } catch (IOException _) {
      return false;
    }
  }

  /// Whether it shows colours, and they are not turned off.
  public static boolean hasColours(Map<String, String> environment) {
    var kind = environment.getOrDefault("TERM", "");
    return environment.getOrDefault("NO_COLOR", "").isEmpty()
        && !kind.isEmpty()
        && !kind.equals("dumb")
        && !kind.startsWith("vt");
  }

  /// Whether it can show more than ASCII, as far as the locale says. Without a locale, it is
  /// assumed that it can.
  public static boolean isUnicode(Map<String, String> environment) {
    for (var name : List.of("LC_ALL", "LC_CTYPE", "LANG")) {
      var value = environment.getOrDefault(name, "");
      if (!value.isEmpty()) {
        var upper = value.toUpperCase(Locale.ROOT);
        return upper.contains("UTF-8") || upper.contains("UTF8");
      }
    }
    return true;
  }
}
