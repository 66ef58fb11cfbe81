package skep.spec;

import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.model.ContainerSpec.Mount;
import skep.text.Value;

/// A volume mount that stands for a writable bind mount of a Compose project. It is stored in the
/// mount's volume labels, which every Docker client preserves.
///
/// @param path what the volume stands for: `./data`, or a host directory such as `/srv/app`
/// @param subpath the part of the volume that is mounted; empty: all of it
/// @param content empty for a host directory
public record ProjectMount(String path, String subpath, Optional<Content> content) {
  /// Bind mounts below this directory name a tree: `TREES/ID`, or `TREES/ID/FILE`.
  public static final String TREES = "/var/lib/skep/files/trees/";

  /// Like {@link #TREES}, for secrets: a node unpacks these trees only into its memory.
  public static final String SECRET_TREES = "/var/lib/skep/files/secrets/";

  /// The id of a tree, which is a hash of its content.
  public static final Pattern TREE_ID = Pattern.compile("tree-[0-9a-f]{40}");

  public static final String PATH_LABEL = "skep.files.path";

  /// A host path that must exist when a container is created or started, and that no node creates.
  /// It is the mounted directory, or one above it.
  public static final String REQUIRED_LABEL = "skep.files.required";

  private static final String SUBPATH = "skep.files.subpath";
  private static final String VERSION = "skep.files.version";
  private static final String TREE = "skep.files.tree";
  private static final String SEED = "skep.files.seed";

  /// What a volume must have received before a container starts on it.
  ///
  /// @param version a volume that has received this or a higher one is left alone
  /// @param tree the tracked files
  /// @param seed the tree that fills a new volume; equal to `tree` without untracked files
  public record Content(long version, String tree, String seed) {}

  public static boolean isOne(Mount mount) {
    return mount.type().equals("volume")
        && mount.volumeOptions().get("Labels").get(PATH_LABEL).isPresent();
  }

  /// Whether the node fills the mount with project files.
  public static boolean isProvidedByNode(Mount mount) {
    return isOne(mount) || shippedTree(mount).isPresent();
  }

  public static Optional<ProjectMount> of(Mount mount) {
    if (!isOne(mount)) {
      return Optional.empty();
    }
    var labels = mount.volumeOptions().get("Labels");
    var version = labels.get(VERSION).text();
    var tree = labels.get(TREE).text();
    var seed = labels.get(SEED).isPresent() ? labels.get(SEED).text() : tree;
    return Optional.of(
        new ProjectMount(
            labels.get(PATH_LABEL).text(),
            labels.get(SUBPATH).text(),
            version.matches("\\d{1,18}") && isTreeId(tree) && isTreeId(seed)
                ? Optional.of(new Content(Long.parseLong(version), tree, seed))
                : Optional.empty()));
  }

  /// The value of {@link #REQUIRED_LABEL}.
  public static Optional<String> requiredPath(Mount mount) {
    var path = mount.volumeOptions().get("Labels").get(REQUIRED_LABEL).text();
    return isOne(mount) && !path.isEmpty() ? Optional.of(path) : Optional.empty();
  }

  /// The id of the tree that a bind mount names.
  public static Optional<String> shippedTree(Mount mount) {
    return shippedPath(mount).map(path -> path.split("/", 2)[0]).filter(ProjectMount::isTreeId);
  }

  /// `ID` or `ID/FILE` of a bind mount that names a tree.
  public static Optional<String> shippedPath(Mount mount) {
    var prefix = isSecret(mount) ? SECRET_TREES : TREES;
    return mount.type().equals("bind") && mount.source().startsWith(prefix)
        ? Optional.of(mount.source().substring(prefix.length()))
        : Optional.empty();
  }

  public static boolean isSecret(Mount mount) {
    return mount.type().equals("bind") && mount.source().startsWith(SECRET_TREES);
  }

  public static boolean isTreeId(String text) {
    return TREE_ID.matcher(text).matches();
  }

  /// Returns the local driver's options for a volume that binds a host directory. Without `rslave`,
  /// unmounting the volume would unmount the disks below the directory too.
  public static SortedMap<String, String> driverOptions(String path) {
    var options = new TreeMap<String, String>();
    options.put("type", "none");
    options.put("o", "rbind,rslave");
    options.put("device", path);
    return options;
  }

  public boolean isHostDirectory() {
    return path.startsWith("/");
  }

  /// The volume labels that {@link #of} reads.
  public Value labels() {
    var labels = new TreeMap<String, Value>();
    labels.put(PATH_LABEL, Value.of(path));
    if (!subpath.isEmpty()) {
      labels.put(SUBPATH, Value.of(subpath));
    }
    content.ifPresent(given -> {
      labels.put(VERSION, Value.of(String.valueOf(given.version())));
      labels.put(TREE, Value.of(given.tree()));
      if (!given.seed().equals(given.tree())) {
        labels.put(SEED, Value.of(given.seed()));
      }
    });
    return new Value.Fields(labels);
  }

  /// Whether a label describes one mount, and so does not belong on the volume.
  public static boolean isOfMountOnly(String label) {
    return label.startsWith("skep.files.") && !label.equals(PATH_LABEL);
  }
}
