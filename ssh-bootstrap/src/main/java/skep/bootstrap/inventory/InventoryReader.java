package skep.bootstrap.inventory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.bootstrap.inventory.YamlMap.shown;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ScannerException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.parser.Parser;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;
import skep.base.text.TextFile;
import skep.bootstrap.inventory.Inventory.HostKeyPolicy;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.inventory.Inventory.SudoMode;
import skep.text.Failures;

/// Reads an inventory file.
public final class InventoryReader {
  private static final String VERSION = "skep/v1";
  static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");
  private static final Pattern FINGERPRINT = Pattern.compile("SHA256:[A-Za-z0-9+/]{43}=?");
  private static final Pattern VERSION_WISH = Pattern.compile("(>=)?\\s*(\\d{1,3})(\\..*)?");
  private static final Pattern ADDRESS = Pattern.compile("[^\\s@-][^\\s@]*");
  private static final int MAX_PORT = 65_535;
  private static final int MAX_LENGTH = 1024 * 1024;
  private static final int MAX_DEPTH = 8;
  static final String NAME_FIX =
      "write up to 63 letters, digits, '.', '_' and '-', a letter or digit first";
  private static final String EXAMPLE = "compare it with `skep bootstrap init root@HOST`";

  private final YamlMap.Reading reading;

  private InventoryReader(YamlMap.Reading reading) {
    this.reading = reading;
  }

  /// @param file its name, for messages
  /// @param bytes of the file, in UTF-8
  /// @param environment returns the value of a variable; empty if it is not set
  /// @throws InventoryException with all faults
  public static Inventory read(String file, byte[] bytes, UnaryOperator<String> environment)
      throws InventoryException {
    var in = ByteBuffer.wrap(bytes);
    var text = CharBuffer.allocate(bytes.length);
    if (UTF_8.newDecoder().decode(in, text, true).isError()) {
      var before = text.flip().toString();
      throw single(file, before, before.length(), "the file is not UTF-8", "save it as UTF-8");
    }
    return read(file, text.flip().toString(), environment);
  }

  /// @param file its name, for messages
  /// @param environment returns the value of a variable; empty if it is not set
  /// @throws InventoryException with all faults
  public static Inventory read(String file, String text, UnaryOperator<String> environment)
      throws InventoryException {
    return read(file, text, environment, new TreeSet<>());
  }

  /// @param known receives every possible key with its path: `ssh.port`, `hosts[].name`
  static Inventory read(
      String file, String text, UnaryOperator<String> environment, Set<String> known)
      throws InventoryException {
    var faults = new ArrayList<InventoryException.Fault>();
    var reader = new InventoryReader(new YamlMap.Reading(file, environment, faults, known));
    try {
      var inventory = reader.inventory(document(file, text));
      if (!faults.isEmpty()) {
        throw new InventoryException(faults);
      }
      return inventory;
    } catch (InventoryException e) {
      var line = TextFile.yamlNoBreakSpace(text);
      if (line.isEmpty()) {
        throw e;
      }
      var place = "%s:%d:1".formatted(file, line.getAsInt());
      var fault =
          new InventoryException.Fault(place, TextFile.NO_BREAK_SPACE, "use a normal space");
      throw new InventoryException(List.of(fault));
    }
  }

  private static Node document(String file, String text) throws InventoryException {
    requireReadable(file, text);
    // The library fails on a surrogate pair at the end of its buffer, so the whole file must fit
    // into it.
    var settings = LoadSettings.builder().setLabel(file).setBufferSize(text.length() + 1).build();
    try {
      return parsed(file, settings, text)
          .orElseThrow(() -> single(file, text, 0, "the file is empty", EXAMPLE));
    } catch (MarkedYamlEngineException e) {
      int at =
          e.getProblemMark().map(mark -> text.offsetByCodePoints(0, mark.getIndex())).orElse(0);
      throw single(
          file, text, at, "not YAML: " + shown(e.getProblem().replaceAll("\\p{Cc}", "")), EXAMPLE);
    } catch (YamlEngineException e) {
      throw single(file, text, 0, "not YAML: " + Failures.message(e), EXAMPLE);
    }
  }

  private static Optional<Node> parsed(String file, LoadSettings settings, String text)
      throws InventoryException {
    var stream = new StreamReader(settings, text);
    try {
      requireFlat(file, new ParserImpl(settings, stream));
      stream = new StreamReader(settings, text);
      return new Composer(settings, new ParserImpl(settings, stream)).getSingleNode();
    } catch (IllegalArgumentException _) {
      // The library reports some escapes and tags without a place.
      throw new ScannerException(
          "an escape or a tag just before here is invalid", stream.getMark());
    }
  }

  private static void requireReadable(String file, String text) throws InventoryException {
    if (text.length() > MAX_LENGTH) {
      var message = "the file has more than %d characters".formatted(MAX_LENGTH);
      throw single(file, text, MAX_LENGTH, message, "list the hosts and nothing else");
    }
    for (int at = 0; at < text.length(); at += Character.charCount(text.codePointAt(at))) {
      int point = text.codePointAt(at);
      if (!StreamReader.isPrintable(point)) {
        var message = "the character U+%04X is not allowed".formatted(point);
        throw single(file, text, at, message, "leave it out");
      }
    }
  }

  /// The parser recurses for each level: a hundred thousand brackets would overflow the stack.
  private static void requireFlat(String file, Parser events) throws InventoryException {
    int depth = 0;
    while (events.hasNext()) {
      var event = events.next();
      depth +=
          switch (event.getEventId()) {
            case MappingStart, SequenceStart -> 1;
            case MappingEnd, SequenceEnd -> -1;
            case StreamStart, StreamEnd, DocumentStart, DocumentEnd, Scalar, Alias, Comment -> 0;
          };
      if (depth > MAX_DEPTH) {
        var mark = event.getStartMark().orElseThrow();
        var place = file + ":" + (mark.getLine() + 1) + ":" + (mark.getColumn() + 1);
        var message = "more than %d lists and mappings in each other".formatted(MAX_DEPTH);
        throw new InventoryException(
            List.of(new InventoryException.Fault(place, message, EXAMPLE)));
      }
    }
  }

  private static InventoryException single(
      String file, String text, int at, String message, String fix) {
    var before = text.substring(0, Math.min(at, text.length()));
    long line = before.chars().filter(letter -> letter == '\n').count() + 1;
    int column = before.length() - before.lastIndexOf('\n');
    return new InventoryException(
        List.of(new InventoryException.Fault(file + ":" + line + ":" + column, message, fix)));
  }

  private Inventory inventory(Node root) {
    var map = YamlMap.of(reading, root, "the inventory");
    var version = map.text("apiVersion", VERSION);
    if (!version.equals(VERSION)) {
      map.fault(
          "apiVersion", "`apiVersion: " + shown(version) + "` is not known", "write " + VERSION);
    }
    var ssh = map.map("ssh");
    var login = login(ssh, "jump");
    var policy = ssh.oneOf("hostKeys", HostKeyPolicy.class, HostKeyPolicy.ACCEPT_NEW);
    ssh.end();
    var inventory =
        new Inventory(
            swarmName(map),
            login,
            policy,
            map.oneOf("sudo", SudoMode.class, SudoMode.ASK),
            docker(map.map("docker")),
            network(map),
            hosts(map));
    map.end();
    return inventory;
  }

  private static String swarmName(YamlMap map) {
    var key = map.has("swarm") ? "swarm" : "cluster";
    if (map.has("cluster") && map.has("swarm")) {
      map.fault("cluster", "`cluster` is the older name of `swarm`", "leave one out");
    }
    var name = map.text(key, "skep");
    if (!NAME.matcher(name).matches()) {
      map.fault(key, "`%s: %s` is not a valid name".formatted(key, shown(name)), NAME_FIX);
    }
    return name;
  }

  private static HostEntry.Login login(YamlMap map, String jump) {
    return new HostEntry.Login(
        map.text("user", ""),
        map.number("port", 0, MAX_PORT),
        map.text("identity", ""),
        map.text(jump, ""));
  }

  private Inventory.Docker docker(YamlMap map) {
    var install = map.text("install", "never");
    if (!List.of("never", "if-missing").contains(install)) {
      map.fault(
          "install", "`install: " + shown(install) + "` is not known", "write never or if-missing");
    }
    var restart = map.text("restart", "never");
    if (!restart.equals("never")) {
      map.fault(
          "restart",
          "`restart: " + shown(restart) + "`: skep never restarts a Docker Engine",
          "write never");
    }
    var wish = VERSION_WISH.matcher(map.text("version", ">=20"));
    int major = Inventory.Docker.DEFAULT.minMajor();
    if (wish.matches()) {
      major = Integer.parseInt(wish.group(2));
    } else {
      map.fault("version", "`version` is not a Docker version", "write it like \">=24\"");
    }
    only(map, "source", "online");
    map.end();
    return new Inventory.Docker(install.equals("if-missing"), major);
  }

  private static Inventory.Network network(YamlMap map) {
    var network = map.map("network");
    var cidr = network.text("cidr", "");
    if (!cidr.isEmpty() && !Cidr.isValid(cidr)) {
      network.fault(
          "cidr", "`cidr: " + shown(cidr) + "` is not a network", "write it like 10.0.0.0/24");
    }
    var pool =
        new PoolSettings(
            network.list("defaultAddrPool"),
            network.number("defaultAddrPoolMaskLength", 0, PoolSettings.MAX_MASK_LENGTH));
    pool.error()
        .ifPresent(error ->
            network.fault(
                "defaultAddrPool",
                error,
                "write a pool like 10.20.0.0/16 and a mask length like 24"));
    only(network, "advertise", "private");
    only(network, "mtu", "auto");
    network.end();
    var raft = map.map("raft");
    int port = raft.number("port", Inventory.RAFT_PORT, MAX_PORT);
    if (port <= Inventory.RAFT_PORT_OFFSET) {
      raft.fault(
          "port",
          "`port: %d` leaves no port for the swarm, which is %d below it"
              .formatted(port, Inventory.RAFT_PORT_OFFSET),
          "write a higher one, such as " + Inventory.RAFT_PORT);
      port = Inventory.RAFT_PORT;
    }
    only(raft, "data", "/var/lib/skep");
    raft.end();
    return new Inventory.Network(cidr, port, pool);
  }

  /// A key with only one supported value; any other is an error rather than ignored.
  private static void only(YamlMap map, String key, String value) {
    var text = map.text(key, value);
    if (!text.equals(value)) {
      map.fault(key, "`%s: %s` is not supported yet".formatted(key, shown(text)), "write " + value);
    }
  }

  private List<HostEntry> hosts(YamlMap map) {
    var hosts = new ArrayList<HostEntry>();
    var names = new TreeMap<String, String>();
    var addresses = new TreeMap<String, String>();
    for (var entry : map.maps("hosts")) {
      var host = host(entry);
      hosts.add(host);
      unique(entry, "name", host.name(), host.name(), names);
      var place = host.address() + ":" + host.login().port();
      unique(entry, "address", place, host.name(), addresses);
    }
    if (hosts.isEmpty()) {
      map.fault("hosts", "no `hosts` are listed", "write `- {address: HOST, role: manager}`");
    } else if (hosts.stream().noneMatch(host -> host.role() == Role.MANAGER)) {
      map.fault("hosts", "no host has `role: manager`", "give it to one host, or better to three");
    }
    return hosts;
  }

  private static void unique(
      YamlMap entry, String key, String value, String name, Map<String, String> seen) {
    var other = seen.putIfAbsent(value, name);
    if (other != null && !value.isEmpty()) {
      entry.fault(
          key,
          "%s %s is listed twice".formatted(key, shown(entry.text(key, ""))),
          "change it here or for " + shown(other));
    }
  }

  private static void requireAddress(YamlMap map, String key, String address) {
    if (!address.isEmpty() && !ADDRESS.matcher(address).matches()) {
      map.fault(
          key,
          "`%s: %s` is not an address".formatted(key, shown(address)),
          "write a host's name or IP");
    }
  }

  private HostEntry host(YamlMap map) {
    var address = map.required("address");
    requireAddress(map, "address", address);
    var name = map.text("name", address);
    if (!name.isEmpty() && !NAME.matcher(name).matches()) {
      map.fault("name", "`name: " + shown(name) + "` is not a valid name", NAME_FIX);
    }
    var hostKey = map.text("hostKey", "");
    if (!hostKey.isEmpty() && !FINGERPRINT.matcher(hostKey).matches()) {
      map.fault(
          "hostKey",
          "`hostKey` is not a fingerprint",
          "write it as `ssh-keygen -l` does: SHA256:...");
    }
    var advertise = map.text("private", "");
    requireAddress(map, "private", advertise);
    var labels = map.map("labels");
    var host =
        new HostEntry(
            name,
            address,
            map.oneOf("role", Role.class, Role.WORKER),
            login(map, "jump"),
            advertise,
            hostKey.replace("=", ""),
            labels.texts());
    map.end();
    return host;
  }
}
