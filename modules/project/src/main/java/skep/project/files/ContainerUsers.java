package skep.project.files;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.client.ApiException;
import skep.common.UserError;
import skep.project.files.FileAccess.Owner;
import skep.protocol.MountSources.NodeSources;

/// Decides who gets a project's files. Docker Desktop shows a Mac's files to every container as its
/// user's own, so projects from there never had to get the owners right. Used for one run.
///
/// The owners and modes go into the tree, so nodes need not know the rules. The user that an
/// entrypoint changes to cannot be known, so such images get open modes. A guess would fail without
/// a message, and ACLs show up as group permissions, which upset the same programs.
final class ContainerUsers {
  static final String VARIABLE = "SKEP_FILE_OWNERS";

  private static final Pattern IDS = Pattern.compile("(\\d{1,9})(?::(?:(\\d{1,9})|.*))?");
  private static final int NODES_TRIED = 3;

  private final NodeReader reader;
  private final SwarmFacts facts;
  private final boolean keepsOwners;

  /// Responses by question.
  private final Map<String, String> resolved = new TreeMap<>();

  ContainerUsers(NodeReader reader, SwarmFacts facts) {
    this.reader = reader;
    this.facts = facts;
    this.keepsOwners = reader.keepsOwners();
  }

  static boolean keepsOwners(String setting, String system) {
    return switch (setting) {
      case "" -> !system.startsWith("Mac");
      case "keep" -> true;
      case "container" -> false;
      default ->
          throw UserError.usage(
              "invalid value \"%s\" for %s".formatted(setting, VARIABLE),
              "it is keep or container");
    };
  }

  boolean keepsOwners() {
    return keepsOwners;
  }

  /// For files that these services mount.
  FileAccess access(Collection<ServiceMounts> services) {
    return keepsOwners
        ? FileAccess.KEPT
        : FileAccess.of(services.stream().map(this::user).toList());
  }

  /// Empty also for an image that starts as root, whose entrypoint may change to any user.
  private Optional<Owner> user(ServiceMounts service) {
    var given = service.user().replaceFirst("^root(?=:|$)", "0");
    if (IDS.matcher(given).matches()) {
      return parse(given);
    }
    var image = SwarmFacts.imageOf(service, facts.deployed());
    return parse(resolved.computeIfAbsent(image + "\n" + given, question -> ask(image, question)))
        .filter(user -> user.uid() != 0 || !given.isEmpty());
  }

  private static Optional<Owner> parse(String text) {
    var ids = IDS.matcher(text);
    return ids.matches()
        ? Optional.of(
            new Owner(
                Integer.parseInt(ids.group(1)),
                Integer.parseInt(ids.group(ids.group(2) == null ? 1 : 2))))
        : Optional.empty();
  }

  private String ask(String image, String question) {
    var nodes = having(image, facts.sources());
    if (nodes.isEmpty()) {
      // It may have been pulled since.
      nodes = having(image, reader.sources(List.of(), List.of(image)));
    }
    for (var node : nodes) {
      try {
        return reader.user(node, question);
      } catch (IOException | ApiException _) {
        // Try the next node. Files for an unknown user work for every user.
      }
    }
    return "";
  }

  private static List<String> having(String image, SortedMap<String, NodeSources> sources) {
    return sources.values().stream()
        .filter(node -> node.images().stream().anyMatch(each -> each.image().equals(image)))
        .map(NodeSources::nodeId)
        .limit(NODES_TRIED)
        .toList();
  }
}
