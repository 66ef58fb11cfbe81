package skep.cluster.data.copier;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.commons.io.output.ProxyOutputStream;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.base.DiskBudget.DiskUse;
import skep.cluster.data.copier.ChildProcess.Guard;
import skep.cluster.data.copier.CopierCalls.ReceiveCall;
import skep.cluster.data.copier.RoundMessages.RoundOffer;
import skep.cluster.data.copier.RoundMessages.RoundStep;
import skep.cluster.data.copier.RoundMessages.VolumePass;
import skep.cluster.data.copier.WholeCopy.CopiedVolume;
import skep.core.volumes.RoundRules;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Volume.Storage;
import skep.protocol.TransferStream;

/// The target's end of one round. It trusts nothing that the sender says.
final class RoundReceiver {
  private final CopyStore store;
  private final ReceiveCall call;
  private final TransferStream sender;
  private final Guard guard;
  private final Map<String, FileStamps> stamps = new HashMap<>();

  /// Volumes whose last pass had no error.
  private final Set<String> complete = new HashSet<>();

  RoundReceiver(CopyStore store, ReceiveCall call, TransferStream sender) {
    this.store = store;
    this.call = call;
    this.sender = sender;
    this.guard = store.roomGuard().and(sender::requireConnected);
  }

  void run() throws IOException {
    var offer = RoundMessages.read(sender, RoundOffer.class);
    var volumes = offer.volumes();
    if (!volumes.stream().map(CopiedVolume::name).toList().equals(call.volumes())) {
      throw new IOException("protocol error: other volumes than the transfer was granted for");
    }
    if (offer.firstUserId() != call.firstUserId()) {
      throw new IOException(
          "the nodes have different userns-remap settings, so the files would get wrong owners;"
              + " choose a node with the same setting");
    }
    var _ = Rsync.program();
    try (var _ = store.lockForRound(call.name())) {
      requireNotOlder(offer);
      try {
        long bytes = volumes.stream().mapToLong(CopiedVolume::bytes).sum();
        receive(store.draft(call.name(), bytes, offer.entries(), guard), volumes);
      } catch (IOException e) {
        // A draft shortens the next round over the network, but the services need the space more.
        if (call.isLocal() || store.disk().budget(store.root()).spareBytes(DiskUse.DRAFT) < 0) {
          store.removeAll(store.unused(call.name()));
        }
        throw e;
      }
    }
  }

  private void requireNotOlder(RoundOffer offer) throws IOException {
    var own = store.whole(call.name()).map(WholeCopy::rounds).orElse(List.of());
    for (var volume : offer.volumes()) {
      var home = new VolumeCopy(Storage.LOCAL, volume.marker(), false, volume.rounds(), false);
      var refusal = RoundRules.refusal(own, volume.name(), home, offer.known());
      if (refusal.isPresent()) {
        throw new IOException(refusal.get());
      }
    }
  }

  private void receive(Path draft, List<CopiedVolume> volumes) throws IOException {
    open(draft);
    sender.writeText(RoundMessages.TAKES_LISTS);
    var step = RoundMessages.read(sender, RoundStep.class);
    for (; step.pass().isPresent(); step = RoundMessages.read(sender, RoundStep.class)) {
      pass(CopyStore.tree(draft), step.pass().get());
    }
    if (step.instant().isEmpty()) {
      seal(draft);
      sender.writeText("");
      return;
    }
    if (!complete.containsAll(call.volumes())) {
      throw new IOException("protocol error: the round ends without a complete pass");
    }
    receiveRecords(CopyStore.tree(draft).resolve(CopyStore.RECORDS));
    seal(draft);
    var rounds = step.rounds();
    var numbered = volumes.stream().map(it -> it.withRounds(rounds)).toList();
    RoundMessages.write(sender, commit(draft, numbered, step.instant().get()));
  }

  /// Takes the stamps off the disk: after a power cut, files may have times but not content.
  private void open(Path draft) throws IOException {
    for (var volume : call.volumes()) {
      var file = draft.resolve("stamps").resolve(WholeCopy.requireName(volume));
      if (Files.exists(file)) {
        try (var in = Files.newInputStream(file)) {
          stamps.put(volume, FileStamps.read(in));
        } catch (IOException damaged) {
          stamps.remove(volume);
        }
      }
    }
    var obsolete = new ArrayList<>(List.of(draft.resolve("stamps")));
    for (var entry : Directories.list(CopyStore.tree(draft))) {
      if (!call.volumes().contains(String.valueOf(entry.getFileName()))
          || !Files.isDirectory(entry, NOFOLLOW_LINKS)) {
        obsolete.add(entry);
      }
    }
    for (var path : obsolete) {
      store.removeAll(store.discard(path));
    }
    for (var volume : call.volumes()) {
      Files.createDirectories(CopyStore.tree(draft).resolve(volume));
    }
    AtomicFile.sync(draft);
  }

  private void pass(Path tree, VolumePass pass) throws IOException {
    if (!call.volumes().contains(pass.volume())) {
      throw new IOException("protocol error: a pass of another volume");
    }
    var directory = tree.resolve(pass.volume());
    var now = FileStamps.read(sender.in());
    var before = stamps.getOrDefault(pass.volume(), FileStamps.NONE);
    var only = Optional.<ChangeList>empty();
    var unlisted = FileStamps.NONE;
    if (pass.isListed()) {
      var list = ChangeList.read(sender.in());
      remove(directory, list);
      only = Optional.of(list);
      unlisted = before.select(directory, list, false);
      before = before.select(directory, list, true);
    }
    var unchanged = now.sameIn(before);
    unchanged.invalidateOthers(directory, only, sender::requireConnected);
    try (var rsync = Rsync.server(directory, pass, guard)) {
      var exit = Chunks.exchange(rsync, sender, _ -> {});
      if (!Files.isDirectory(directory, NOFOLLOW_LINKS)) {
        throw new IOException("protocol error: a volume is not a directory");
      }
      boolean isClean = exit.code() == 0 || exit.code() == Rsync.VANISHED;
      stamps.put(pass.volume(), unlisted.plus(isClean ? now : unchanged));
      var _ = exit.code() == 0 ? complete.add(pass.volume()) : complete.remove(pass.volume());
      RoundMessages.write(sender, exit);
    }
  }

  private void remove(Path directory, ChangeList list) throws IOException {
    for (var entry : list.paths().entrySet()) {
      sender.requireConnected();
      if (entry.getValue()
          && ChangeList.isRealDirectory(directory, RawPaths.parent(entry.getKey()))) {
        Directories.deleteTree(RawPaths.resolve(directory, entry.getKey()));
      }
    }
  }

  private void receiveRecords(Path directory) throws IOException {
    for (var volume : call.volumes()) {
      if (Boolean.parseBoolean(sender.readText())) {
        var file = Files.createDirectories(directory).resolve(volume);
        try (var out = Files.newOutputStream(file)) {
          Chunks.receive(
              sender,
              new ProxyOutputStream(out) {
                @Override
                protected void beforeWrite(int length) throws IOException {
                  guard.check();
                }
              });
        }
      }
    }
  }

  /// The stamps get their name only when the files are on disk.
  private void seal(Path draft) throws IOException {
    var written = Files.createDirectories(store.temporary());
    for (var volume : stamps.entrySet()) {
      try (var out = Files.newOutputStream(written.resolve(volume.getKey()))) {
        volume.getValue().write(out);
      }
    }
    store.disk().sync(draft);
    store.disk().rename(written, draft.resolve("stamps"));
  }

  private WholeCopy commit(Path draft, List<CopiedVolume> volumes, Instant instant)
      throws IOException {
    var copy =
        new WholeCopy(
            call.name(), UUID.randomUUID().toString(), instant, call.source(), false, volumes);
    store.commit(draft, copy);
    return copy;
  }
}
