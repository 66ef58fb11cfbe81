package skep.project.files;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;

/// How owners and modes change on the way into a container. Pure.
///
/// @param owner replaces the local one
/// @param isOpen whether everybody gets the owner's permissions, for a user that is not known
record FileAccess(Optional<Owner> owner, boolean isOpen) {
  static final FileAccess KEPT = new FileAccess(Optional.empty(), false);
  static final FileAccess OPEN = new FileAccess(Optional.empty(), true);

  /// MySQL, Traefik, Erlang and libpq ignore or refuse these files if others have access.
  private static final Pattern STRICT =
      Pattern.compile("(?:.*/)?(?:[^/]*\\.cnf|acme[^/]*\\.json|\\.erlang\\.cookie|\\.pgpass)");

  /// Ids in a container.
  record Owner(int uid, int gid) {}

  /// @param users of the containers that mount the same files; empty: not known
  static FileAccess of(Collection<Optional<Owner>> users) {
    List<Owner> known = users.stream().flatMap(Optional::stream).toList();
    var others = known.stream().filter(user -> user.uid() != 0).toList();
    return new FileAccess(
        others.stream().findFirst().or(() -> known.stream().findFirst()),
        known.size() < users.size() || others.stream().map(Owner::uid).distinct().count() > 1);
  }

  TreeEntry inReadOnlyMount(TreeEntry entry) {
    return changed(entry, 05);
  }

  TreeEntry inVolume(String path, TreeEntry entry) {
    return changed(entry, STRICT.matcher(path).matches() ? 0 : 07);
  }

  private TreeEntry changed(TreeEntry entry, int permissions) {
    int shared = isOpen ? (entry.mode() >> 6) & permissions : 0;
    return entry.kind() == EntryKind.UNTRACKED
        ? entry
        : with(
            entry,
            entry.mode() | (shared << 3) | shared,
            owner.orElse(new Owner(entry.uid(), entry.gid())));
  }

  static TreeEntry with(TreeEntry entry, int mode, Owner owner) {
    return new TreeEntry(
        entry.kind(),
        mode,
        owner.uid(),
        owner.gid(),
        entry.size(),
        entry.content(),
        entry.modifiedMillis(),
        entry.isTracked());
  }

  /// Whether everybody may read and execute what the owner may.
  static boolean isPublic(int mode) {
    int owners = (mode >> 6) & 05;
    return (mode & owners) == owners && ((mode >> 3) & owners) == owners;
  }
}
