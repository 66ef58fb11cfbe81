package skep.cluster.data.copier;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import skep.base.Directories;
import skep.cluster.data.copier.ChildProcess.Guard;
import skep.cluster.data.copier.CopierCalls.InstallCall;
import skep.cluster.data.copier.CopierCalls.LocalVolume;
import skep.cluster.data.copier.WholeCopy.CopiedVolume;
import skep.model.ModelJson;
import skep.protocol.TransferStream;

/// Makes a whole copy the data of volumes. Each step is a rename, so the directories themselves say
/// where to continue after a crash: a volume is done when the copy no longer has it.
final class CopyInstaller {
  private final CopyStore store;
  private final StoreDisk disk;
  private final InstallCall call;
  private final TransferStream daemon;
  private final InstantSource clock;

  CopyInstaller(CopyStore store, InstallCall call, TransferStream daemon, InstantSource clock) {
    this.store = store;
    this.disk = store.disk();
    this.call = call;
    this.daemon = daemon;
    this.clock = clock;
  }

  /// Takes turns with the daemon, which owns the Engine and the markers:
  ///
  ///     copier                          daemon
  ///     whether the files are in place  if not: the volumes
  ///       the old markers are saved       it has removed them
  ///       the files are in place        it has written the new markers
  ///     the copy is gone
  void serve() throws IOException {
    try (var _ = store.lock(call.name())) {
      var copy =
          store
              .whole(call.name())
              .filter(found -> found.id().equals(call.id()))
              .orElseThrow(() -> CopyChecks.replaced(call.name()));
      var tree = CopyStore.tree(store.directory(copy));
      boolean isStarted = Files.exists(store.installFlag(copy.name()));
      var left = copy.volumeNames().stream().filter(name -> Files.exists(tree.resolve(name)));
      long leftCount = left.count();
      if (!isStarted && leftCount < copy.volumes().size()) {
        throw new IOException(
            "copy %s is incomplete; repeat the command that set it aside".formatted(copy.name()));
      }
      daemon.writeText(String.valueOf(leftCount == 0));
      if (leftCount > 0) {
        var volumes = ModelJson.readList(LocalVolume.class, daemon.readText());
        if (!isStarted) {
          prepare(copy, volumes);
        }
        daemon.writeText("");
        daemon.readText();
        for (var volume : volumes) {
          if (Files.exists(tree.resolve(volume.name()))) {
            setAside(volume);
            place(tree, volume);
          }
        }
        daemon.writeText("");
      }
      daemon.readText();
      var rest = store.detach(copy.name());
      daemon.writeText("");
      store.removeAll(rest);
    }
  }

  private String asideName() {
    return WholeCopy.SET_ASIDE_PREFIX + call.id();
  }

  /// Checks the space, and writes the manifest of what is to be set aside.
  private void prepare(WholeCopy copy, List<LocalVolume> volumes) throws IOException {
    var occupied = new ArrayList<CopiedVolume>();
    long copiedBytes = 0;
    for (var volume : volumes) {
      volume.requireDirectory();
      long bytes = TreeSize.of(volume.directory(), daemon::requireConnected).bytes();
      if (!Directories.list(volume.directory()).isEmpty()) {
        occupied.add(volume.described().withBytes(bytes));
      }
      if (!isRenamable(volume)) {
        copiedBytes += bytes;
        disk.requireRoom(store.root(), copiedBytes);
        disk.requireRoom(volume.directory(), copy.bytes() + (isOnStoreDisk(volume) ? bytes : 0));
      }
    }
    synchronized (store) {
      store.requireUnheld(copy.name());
      // An earlier attempt may have ended here, before it moved anything.
      store.removeAll(store.detach(asideName()));
      if (!occupied.isEmpty()) {
        var draft = store.temporary();
        Files.createDirectories(CopyStore.tree(draft).resolve(CopyStore.RECORDS));
        disk.sync(draft);
        var id = UUID.randomUUID().toString();
        store.commit(
            draft, new WholeCopy(asideName(), id, clock.instant(), call.nodeId(), true, occupied));
      }
      disk.write(store.installFlag(copy.name()), new byte[0]);
    }
  }

  /// A host directory keeps its inode and its path: it may be a mount point, and others use it.
  private boolean isRenamable(LocalVolume volume) throws IOException {
    var data = volume.directory();
    return !volume.isBound()
        && (Files.notExists(data, NOFOLLOW_LINKS)
            || (!Files.isSymbolicLink(data) && isOnStoreDisk(volume)));
  }

  private boolean isOnStoreDisk(LocalVolume volume) throws IOException {
    return Files.getAttribute(volume.directory(), "unix:dev")
        .equals(Files.getAttribute(store.root(), "unix:dev"));
  }

  private boolean tryRename(LocalVolume volume, Path from, Path to) throws IOException {
    try {
      if (isRenamable(volume)) {
        disk.rename(from, to);
        return true;
      }
      return false;
    } catch (AtomicMoveNotSupportedException anotherMount) {
      return false;
    }
  }

  private void setAside(LocalVolume volume) throws IOException {
    var aside = store.whole(asideName()).filter(all -> all.volumeNames().contains(volume.name()));
    if (aside.isEmpty()) {
      return;
    }
    var tree = CopyStore.tree(store.directory(aside.get()));
    var target = tree.resolve(volume.name());
    if (Files.exists(target)) {
      return;
    }
    copyRecord(volume.record(), tree.resolve(CopyStore.RECORDS).resolve(volume.name()));
    if (!tryRename(volume, volume.directory(), target)) {
      var draft = store.temporary();
      try {
        Rsync.mirror(volume.directory(), draft, store.roomGuard());
        disk.sync(draft);
        disk.rename(draft, target);
      } finally {
        store.removeAll(List.of(draft));
      }
    }
  }

  private void place(Path tree, LocalVolume volume) throws IOException {
    var source = tree.resolve(volume.name());
    copyRecord(tree.resolve(CopyStore.RECORDS).resolve(volume.name()), volume.record());
    if (!tryRename(volume, source, volume.directory())) {
      Rsync.mirror(source, volume.directory(), Guard.NONE);
      disk.sync(volume.directory());
      store.removeAll(store.discard(source));
    }
  }

  /// A record describes its own data, so none stays with other data.
  private void copyRecord(Path from, Path to) throws IOException {
    if (Files.isRegularFile(from, NOFOLLOW_LINKS)) {
      disk.write(to, Files.readAllBytes(from));
    } else {
      Files.deleteIfExists(to);
    }
  }
}
