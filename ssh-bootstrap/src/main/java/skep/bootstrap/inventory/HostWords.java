package skep.bootstrap.inventory;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.inventory.Inventory.SudoMode;

/// Inventory from host arguments of the command line, `[ssh://][user@]host[:port]`.
public final class HostWords {
  private static final Pattern WORD =
      Pattern.compile("(?:(\\S+)@)?(\\[[\\w:.%-]+]|[^@:\\s\\[\\]]+)(?::(\\d{1,5}))?");
  private static final Pattern NUMERIC = Pattern.compile("[0-9.]+");
  private static final int MAX_MANAGERS = 3;
  private static final int MAX_PORT = 65_535;

  private HostWords() {}

  /// A host as the command line or a context names it.
  ///
  /// @param address without the brackets of an IPv6 address
  /// @param login has only the user and the port, if they were given
  public record HostWord(String address, HostEntry.Login login) {}

  /// Returns empty if the word is not `[ssh://][user@]host[:port]`.
  public static Optional<HostWord> parse(String word) {
    var match = WORD.matcher(word.replaceFirst("^ssh://(.*?)/?$", "$1"));
    if (!match.matches() || match.group().contains("://")) {
      return Optional.empty();
    }
    var address = match.group(2).replace("[", "").replace("]", "");
    int port = match.group(3) == null ? 0 : Integer.parseInt(match.group(3));
    var login = new HostEntry.Login(match.group(1) == null ? "" : match.group(1), port, "", "");
    boolean isValid = !address.startsWith("-") && port <= MAX_PORT;
    return isValid ? Optional.of(new HostWord(address, login)) : Optional.empty();
  }

  /// The first three hosts become managers; with fewer than three hosts, only the first.
  ///
  /// @throws InventoryException for an invalid name of the swarm, and for arguments that are not
  ///   hosts or name the same host twice
  public static Inventory inventory(String cluster, List<String> words) throws InventoryException {
    var faults = new ArrayList<InventoryException.Fault>();
    if (!InventoryReader.NAME.matcher(cluster).matches()) {
      var text = "\"%s\" is not a valid name for a swarm".formatted(YamlMap.shown(cluster));
      faults.add(new InventoryException.Fault("", text, InventoryReader.NAME_FIX));
    }
    var hosts = new ArrayList<HostEntry>();
    var seen = new LinkedHashSet<String>();
    var names = new LinkedHashSet<String>();
    int managers = words.size() < MAX_MANAGERS ? 1 : MAX_MANAGERS;
    for (var word : words) {
      var host = parse(word);
      if (host.isEmpty()) {
        faults.add(
            new InventoryException.Fault(
                "", "\"" + word + "\" names no host", "write [user@]host[:port]"));
        continue;
      }
      var address = host.get().address();
      if (!seen.add(address + ":" + host.get().login().port())) {
        faults.add(new InventoryException.Fault("", address + " is given twice", "leave one out"));
      }
      var role = hosts.size() < managers ? Role.MANAGER : Role.WORKER;
      var name = name(address, hosts.size() + 1, role, names);
      hosts.add(new HostEntry(name, address, role, host.get().login(), "", "", new TreeMap<>()));
    }
    if (!faults.isEmpty()) {
      throw new InventoryException(faults);
    }
    return new Inventory(
        cluster,
        HostEntry.Login.BY_CONFIGURATION,
        HostKeyPolicy.ACCEPT_NEW,
        SudoMode.ASK,
        Inventory.Docker.DEFAULT,
        Inventory.Network.DEFAULT,
        hosts);
  }

  /// Adds hosts to an inventory; hosts that are already listed are ignored.
  ///
  /// @throws InventoryException for arguments that are not hosts, or name the same host twice
  public static Inventory added(
      Inventory known, List<String> words, Role role, SortedMap<String, String> labels)
      throws InventoryException {
    var hosts = new ArrayList<>(known.hosts());
    var names = hosts.stream().map(HostEntry::name).collect(Collectors.toSet());
    for (var host : inventory(known.cluster(), words).hosts()) {
      if (known.find(host).isPresent()) {
        continue;
      }
      var name = host.name();
      for (int number = hosts.size() + 1; !names.add(name); number++) {
        name = (role == Role.MANAGER ? "m" : "n") + number;
      }
      hosts.add(new HostEntry(name, host.address(), role, host.login(), "", "", labels));
    }
    return known.withHosts(hosts);
  }

  /// The host's first label; `m1` or `n4` for addresses and for names that are taken.
  private static String name(String address, int number, Role role, Set<String> names) {
    var label = address.contains(".") ? address.substring(0, address.indexOf('.')) : address;
    if (!NUMERIC.matcher(address).matches()
        && InventoryReader.NAME.matcher(label).matches()
        && names.add(label)) {
      return label;
    }
    var name = (role == Role.MANAGER ? "m" : "n") + number;
    names.add(name);
    return name;
  }
}
