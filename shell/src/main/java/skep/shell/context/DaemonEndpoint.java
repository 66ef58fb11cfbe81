package skep.shell.context;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.stream.Collectors;
import skep.base.text.ClosestWord;
import skep.common.Exit;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.text.Failures;

/// Which daemon a command line is for: `--context NAME` before the command, else `SKEP_HOST`, else
/// `SKEP_CONTEXT`, else the context in use, else this machine's.
///
/// @param context its name; empty: none
/// @param ways to the daemon: one unix socket, or managers over SSH, tried in order
/// @param words of the command line, without `--context`
/// @param isChosen whether a flag or a variable names it
public record DaemonEndpoint(
    String context, List<Contexts.Way> ways, List<String> words, boolean isChosen) {
  static final String UNIX = "unix://";
  private static final String SSH = "ssh://";
  private static final String LOCAL = UNIX + "/run/skep/skep.sock";

  /// The context that stands for this machine's daemon.
  static final String DEFAULT = "default";

  public DaemonEndpoint {
    ways = List.copyOf(ways);
    words = List.copyOf(words);
  }

  /// Without a command line.
  public DaemonEndpoint(String context, List<Contexts.Way> ways) {
    this(context, ways, List.of(), false);
  }

  /// A daemon of this machine.
  public static DaemonEndpoint local(Path socket) {
    return new DaemonEndpoint("", List.of(way(UNIX + socket)));
  }

  /// @throws UserError when there is no such context, or a host that cannot be understood
  public static DaemonEndpoint of(List<String> line, Map<String, String> environment) {
    var words = new ArrayList<>(line);
    var named = Optional.<String>empty();
    if (!words.isEmpty() && words.getFirst().startsWith("--context=")) {
      named = Optional.of(words.removeFirst().substring("--context=".length()));
    } else if (words.size() > 1 && words.getFirst().equals("--context")) {
      words.removeFirst();
      named = Optional.of(words.removeFirst());
    }
    var host = environment.getOrDefault("SKEP_HOST", "");
    if (named.isEmpty() && !host.isEmpty()) {
      return new DaemonEndpoint("", List.of(way(host)), words, true);
    }
    var contexts = new Contexts(UserDirectories.of(environment));
    try {
      var chosen = named.or(() -> present(environment.getOrDefault("SKEP_CONTEXT", "")));
      var name = chosen.isPresent() ? chosen : contexts.inUse();
      if (name.isEmpty() || name.get().equals(DEFAULT)) {
        return new DaemonEndpoint("", List.of(way(LOCAL)), words, chosen.isPresent());
      }
      var context = contexts.read(name.get());
      if (context.isEmpty() && chosen.isEmpty()) {
        // its file is gone: nobody has asked for it now
        return new DaemonEndpoint("", List.of(way(LOCAL)), words, chosen.isPresent());
      }
      return new DaemonEndpoint(
          name.get(),
          context.orElseThrow(() -> unknown(name.get(), names(environment))).managers(),
          words,
          chosen.isPresent());
    } catch (IOException e) {
      throw new UserError(Exit.FAILED, "cannot read contexts: " + Failures.message(e), "");
    }
  }

  /// Names of all contexts, with where each is; none when they cannot be read.
  public static SequencedMap<String, String> known(Map<String, String> environment) {
    var contexts = new Contexts(UserDirectories.of(environment));
    var known = new LinkedHashMap<String, String>();
    known.put(DEFAULT, "this machine's daemon");
    try {
      for (var name : contexts.names()) {
        known.put(
            name,
            contexts.read(name).stream()
                .flatMap(context -> context.managers().stream())
                .map(Contexts.Way::url)
                .collect(Collectors.joining(",")));
      }
    } catch (IOException _) {
      // `context ls` says what is wrong with them
    }
    return known;
  }

  private static List<String> names(Map<String, String> environment) {
    return List.copyOf(known(environment).keySet());
  }

  /// @param known names that there are
  static UserError unknown(String name, List<String> known) {
    return new UserError(
        Exit.NOT_FOUND,
        "no context " + name,
        ClosestWord.of(name, known).map(near -> "did you mean " + near + "? ").orElse("")
            + "there are: "
            + String.join(", ", known));
  }

  /// Whether both are the same context or address. The hosts of a context may differ.
  public boolean isSameAs(DaemonEndpoint other) {
    return context.equals(other.context)
        && (context.isEmpty() ? ways.equals(other.ways) : socket().equals(other.socket()));
  }

  /// Its name when the user has given none.
  public String title() {
    var url = ways.getFirst().url();
    if (!context.isEmpty()) {
      return context;
    }
    return url.startsWith(SSH) ? url.substring(SSH.length()) : "local";
  }

  private static Optional<String> present(String text) {
    return Optional.of(text).filter(name -> !name.isEmpty());
  }

  /// @throws UserError when the address is of no kind that is known
  static Contexts.Way way(String host) {
    if (!host.startsWith(UNIX) && !host.startsWith(SSH)) {
      throw UserError.usage(
          "SKEP_HOST=" + host + " is not supported by skep yet",
          "write it as unix:///path/to/skep.sock or ssh://user@host");
    }
    return new Contexts.Way(host, "", "", "", "");
  }

  /// The socket, when it is one of this machine.
  public Optional<Path> socket() {
    return ways.size() == 1 && ways.getFirst().url().startsWith(UNIX)
        ? Optional.of(Path.of(ways.getFirst().url().substring(UNIX.length())))
        : Optional.empty();
  }
}
