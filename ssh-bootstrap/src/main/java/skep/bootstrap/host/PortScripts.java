package skep.bootstrap.host;

import java.time.Duration;
import java.util.Collection;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Scripts that test the ports between hosts, and the parser of their output.
public final class PortScripts {
  private static final Duration LISTEN_LIMIT = Duration.ofSeconds(40);
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(8);

  private PortScripts() {}

  /// Result of a connection attempt.
  public enum Reach {
    OK,
    /// Answered with a reset: nothing listens, or a firewall rejects the connection.
    REFUSED,
    UNREACHABLE,
    /// Not answered: a firewall drops it, or no host has the address.
    SILENT
  }

  /// Listens on ports, negative ones of UDP, while the stream is open, for at most 30 s.
  public static Script listen(Collection<Integer> ports) {
    return Script.asUser("PORTS=\"" + words(ports) + "\"\n" + FactsScript.resource("listen.sh"))
        .within(LISTEN_LIMIT);
  }

  /// @param targets `address:port`; a negative port is one of UDP
  public static Script connect(Collection<String> targets) {
    return Script.asUser(
            "TARGETS=\"" + words(targets) + "\"\n" + FactsScript.resource("connect.sh"))
        .within(CONNECT_LIMIT);
  }

  /// The results of the connecting script, by target; untested targets are absent.
  public static SortedMap<String, Reach> reached(String lines) {
    var found = new TreeMap<String, Reach>();
    lines
        .lines()
        .map(line -> line.split(" "))
        .filter(words -> words.length == 2)
        .forEach(words -> {
          for (var reach : Reach.values()) {
            if (reach.name().toLowerCase(Locale.ROOT).equals(words[1])) {
              found.put(words[0], reach);
            }
          }
        });
    return found;
  }

  private static String words(Collection<?> words) {
    return words.stream().map(Object::toString).collect(Collectors.joining(" "));
  }
}
