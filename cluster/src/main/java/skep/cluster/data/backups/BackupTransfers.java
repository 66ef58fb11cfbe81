package skep.cluster.data.backups;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.cluster.data.copier.CopierProgram.Tool;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.copier.VolumeCopier.CopyDirectory;
import skep.cluster.data.copier.VolumeCopier.IncomingCopy;
import skep.cluster.data.copier.WholeCopy;
import skep.cluster.engine.TaskStreams;
import skep.model.ModelJson;
import skep.protocol.BackupCalls.RepositoryAccess;
import skep.protocol.TransferStream;
import skep.protocol.VolumeBackups;
import skep.protocol.VolumeBackups.BackupManifest;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.protocol.VolumeBackups.ExportSpec;
import skep.protocol.VolumeBackups.RestoreSpec;
import skep.protocol.backup.VolumeArchive;
import skep.protocol.backup.VolumeArchive.CheckedArchive;
import skep.spec.ProjectVolume;

/// Serves the kinds of transfers in {@link VolumeBackups}. A restore ends with a verified copy in
/// the node's store; the leader makes it the data.
record BackupTransfers(
    VolumeCopier copier,
    TemporaryCopies copies,
    TaskStreams streams,
    IsolatedContainers containers,
    InstantSource clock) {
  private static final int BUFFER_BYTES = 256 << 10;

  /// ACLs and capabilities are extended attributes.
  private static final List<String> TAR_OPTIONS =
      List.of("--file=-", "--numeric-owner", "--xattrs", "--xattrs-include=*");

  /// Where an archive without a manifest is unpacked.
  private static final String CONTENT = "content";

  void export(TransferStream stream) throws IOException {
    var spec = ModelJson.read(ExportSpec.class, stream.readText());
    var source = spec.source();
    var out = new BufferedOutputStream(stream.out(), BUFFER_BYTES);
    if (!spec.copy().isEmpty()) {
      try (var held = copier.hold(spec.copy())) {
        var manifest = new BackupManifest(source.volumes(), held.copy().instant());
        stream.writeText(ModelJson.write(manifest));
        VolumeArchive.write(manifest, to -> pack(held, to), out);
      }
      return;
    }
    if (spec.command().isEmpty()) {
      copies.withFrozen(
          TemporaryCopies.EXPORT,
          source,
          Duration.ofMillis(spec.maxPauseMillis()),
          held -> {
            var manifest = new BackupManifest(source.volumes(), held.copy().instant());
            stream.writeText(ModelJson.write(manifest));
            VolumeArchive.write(manifest, to -> pack(held, to), out);
            return manifest;
          });
      return;
    }
    stream.writeText(ModelJson.write(new BackupManifest(source.volumes(), clock.instant())));
    try (var output = DumpOutput.start(streams, source.taskId(), spec.command())) {
      output.transferTo(out);
    }
    out.flush();
  }

  /// By name, since an entry for `.` would change the directory in which somebody unpacks it.
  private static void pack(CopyDirectory directory, OutputStream out) throws IOException {
    var arguments = new ArrayList<>(TAR_OPTIONS);
    arguments.addAll(List.of("--create", "--format=posix", "--sparse", "--"));
    Programs.shell(directory::run, "ls -A", InputStream.nullInputStream())
        .lines()
        .forEach(arguments::add);
    tar(directory, arguments, InputStream.nullInputStream(), out);
  }

  void importArchive(TransferStream stream) throws IOException {
    var spec = checked(stream.readText());
    var in = new BufferedInputStream(stream.in(), BUFFER_BYTES);
    var manifest = VolumeArchive.peek(in);
    var name = copies.newRestoreName();
    try (var incoming = copier.create(name, 0)) {
      var arguments = new ArrayList<>(TAR_OPTIONS);
      arguments.addAll(List.of("--extract", "--preserve-permissions", "--delay-directory-restore"));
      if (manifest.isEmpty()) {
        Programs.shell(incoming::run, "mkdir -m 755 " + CONTENT, InputStream.nullInputStream());
        arguments.add("--directory=" + CONTENT);
      }
      var archive = new CheckedArchive(in, manifest.isPresent());
      tar(incoming, arguments, archive, OutputStream.nullOutputStream());
      archive.verify();
      if (manifest.isPresent()) {
        commit(incoming, spec, manifest.get().volumes(), manifest.get().takenAt());
      } else {
        commitContent(incoming, spec);
      }
    }
    handOver(name, stream);
  }

  private void commitContent(IncomingCopy incoming, RestoreSpec spec) throws IOException {
    var find = "find %s -maxdepth 1 -name %s".formatted(CONTENT, VolumeArchive.MANIFEST);
    if (!Programs.shell(incoming::run, find, InputStream.nullInputStream()).isEmpty()) {
      throw new IOException(
          "this backup was packed again, so it cannot be verified; pack the content of one"
              + " volume with `tar -C VOLUME -c .` and restore that");
    }
    if (spec.sources().size() != 1) {
      throw new IOException("an archive without a manifest holds one volume");
    }
    var directories = new TreeMap<String, String>();
    directories.put(spec.sources().firstKey(), CONTENT);
    incoming.commit(directories, clock.instant());
  }

  private static void tar(
      CopyDirectory directory, List<String> arguments, InputStream in, OutputStream out)
      throws IOException {
    var exit = directory.run(Programs.program(Tool.TAR, arguments), in, out);
    // For tar, an attribute that the file system refuses is only a warning.
    if (exit.code() != 0 || exit.stderr().contains("Cannot set")) {
      throw new IOException(Programs.reason(exit));
    }
  }

  /// @param sizeOf id of the snapshot that must have a size; empty: none
  void list(RepositoryAccess access, String sizeOf, boolean mayBeMissing, TransferStream stream)
      throws IOException {
    var restic = restic(access);
    var all = new ArrayList<BackupSnapshot>();
    for (var snapshot :
        mayBeMissing && !restic.exists() ? List.<BackupSnapshot>of() : restic.snapshots()) {
      all.add(snapshot.id().equals(sizeOf) ? restic.withSize(snapshot) : snapshot);
    }
    stream.writeText(ModelJson.write(List.copyOf(all)));
  }

  void restore(RepositoryAccess access, TransferStream stream) throws IOException {
    var spec = checked(stream.readText());
    var restic = restic(access);
    var snapshot = snapshot(restic, spec, access.model().isPresent());
    var name = copies.newRestoreName();
    try (var incoming = copier.create(name, 0)) {
      var directories = new HostDirectories(copier, spec.bound());
      directories.createEmpty();
      if (snapshot.isDump()) {
        containers.load(access.model().orElseThrow(), restic, snapshot, incoming);
      } else {
        restic.restore(snapshot, incoming);
      }
      HostDirectories.empty(incoming, spec.emptied());
      directories.bind();
      commit(incoming, spec, snapshot.volumes(), snapshot.takenAt());
    }
    handOver(name, stream);
  }

  void dump(RepositoryAccess access, TransferStream stream) throws IOException {
    var spec = ModelJson.read(RestoreSpec.class, stream.readText());
    var restic = restic(access);
    var out = new BufferedOutputStream(stream.out(), BUFFER_BYTES);
    var file =
        spec.sources().keySet().stream()
            .filter(it -> ProjectVolume.hostFile(it).isPresent())
            .findFirst();
    restic.dump(
        copier::run,
        snapshot(restic, spec, file.isEmpty()).id(),
        file.orElse(Restic.DUMP_FILE),
        out);
    out.flush();
  }

  void restoreFile(RepositoryAccess access, TransferStream stream) throws IOException {
    var spec = checked(stream.readText());
    var name = spec.sources().firstKey();
    var path =
        ProjectVolume.hostFile(name)
            .orElseThrow(() -> new IOException(name + " is not a single file"));
    var restic = restic(access);
    new HostFileRestore(copier, name, path).run(restic, snapshot(restic, spec, false));
    stream.writeText("");
  }

  private Restic restic(RepositoryAccess access) {
    return new Restic(copier, access, _ -> {});
  }

  private static BackupSnapshot snapshot(Restic restic, RestoreSpec spec, boolean isDump)
      throws IOException {
    return restic.snapshots().stream()
        .filter(each -> each.id().equals(spec.snapshot()) && each.isDump() == isDump)
        .findFirst()
        .orElseThrow(() -> new IOException("the snapshot is gone; see `skep volume snapshots`"));
  }

  private static RestoreSpec checked(String json) throws IOException {
    var spec = ModelJson.read(RestoreSpec.class, json);
    if (spec.sources().isEmpty()
        || !spec.sources().keySet().stream().allMatch(WholeCopy.NAME.asMatchPredicate())) {
      throw new IOException("invalid volume name: use letters, digits, '_', '.' or '-'");
    }
    return spec;
  }

  private static void commit(
      IncomingCopy incoming, RestoreSpec spec, List<String> contained, Instant takenAt)
      throws IOException {
    SortedMap<String, String> sources = spec.sources();
    for (var source : sources.values()) {
      if (!contained.contains(source) || !WholeCopy.NAME.matcher(source).matches()) {
        throw new IOException("the backup has no volume \"%s\"".formatted(source));
      }
    }
    incoming.commit(sources, takenAt);
  }

  /// A client that is lost after it has the name may have asked for the installation, so the copy
  /// stays then. The write can also fail because the client has read the name and left.
  private void handOver(String name, TransferStream stream) throws IOException {
    try {
      stream.requireConnected();
    } catch (IOException e) {
      copies.delete(name);
      throw e;
    }
    stream.writeText(name);
  }

  void discard(String name, TransferStream stream) throws IOException {
    if (!TemporaryCopies.isRestore(name)) {
      throw new IOException("only a restored copy can be discarded");
    }
    copier.delete(name);
    stream.writeText("");
  }
}
