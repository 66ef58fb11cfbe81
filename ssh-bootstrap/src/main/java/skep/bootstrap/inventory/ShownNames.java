package skep.bootstrap.inventory;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/// The names that people see for hosts: those of `node ls` wherever possible. The name in the
/// inventory stays the key of everything that is stored or printed for programs.
public final class ShownNames {
  /// What [HostWords] makes up for an address.
  private static final Pattern MADE_UP = Pattern.compile("[mn]\\d+(-\\d+)?");

  private ShownNames() {}

  /// For each host its own name, else the one it was given by, else its address. Advice has these
  /// names in commands such as `bootstrap rm`, so one that also means another host is passed over.
  ///
  /// @param own the hosts' own names, in the same order; empty where it is not known
  public static List<String> of(List<HostEntry> hosts, List<String> own) {
    var names =
        IntStream.range(0, hosts.size())
            .mapToObj(i ->
                List.of(
                    own.get(i), given(hosts.get(i)), hosts.get(i).address(), hosts.get(i).name()))
            .toList();
    return names.stream()
        .map(choices ->
            choices.stream()
                .filter(name -> name.matches("[\\w:][\\w.:-]*"))
                .filter(name -> names.stream().filter(all -> all.contains(name)).count() == 1)
                .findFirst()
                .orElse(choices.getLast()))
        .toList();
  }

  /// For hosts that have not been inspected.
  public static List<String> of(List<HostEntry> hosts) {
    return of(hosts, hosts.stream().map(_ -> "").toList());
  }

  /// The name that the operator chose, else the address.
  public static String given(HostEntry host) {
    return MADE_UP.matcher(host.name()).matches() ? host.address() : host.name();
  }

  /// `web-1 (192.0.2.11)`, or only the address if that is the name.
  public static String withAddress(String name, HostEntry host) {
    return name.equals(host.address()) ? name : "%s (%s)".formatted(name, host.address());
  }
}
