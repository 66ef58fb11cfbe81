package skep.cluster.data.copier;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.UnaryOperator;
import skep.base.Directories;
import skep.cluster.data.copier.ChildProcess.Guard;
import skep.protocol.TransferStream;

/// Runs a {@link CopierProgram} for the daemon.
final class ProgramRunner {
  private final Path secrets;

  /// @param secrets a directory on a tmpfs; what an earlier process left in it is deleted
  ProgramRunner(Path secrets) throws IOException {
    this.secrets = secrets;
    Directories.createPrivate(secrets);
    Directories.deleteContents(secrets);
  }

  void run(CopierProgram program, Path directory, Path home, Guard guard, TransferStream daemon)
      throws IOException {
    var files = Files.createDirectory(secrets.resolve(UUID.randomUUID().toString()));
    CopierProgram.ProgramExit exit;
    try {
      for (var file : program.files().entrySet()) {
        var path = files.resolve(WholeCopy.requireName(file.getKey()));
        Files.writeString(path, file.getValue());
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-------"));
      }
      UnaryOperator<String> expand = text -> text.replace(CopierProgram.FILES, files.toString());
      var command = new ArrayList<>(List.of(program.tool().name().toLowerCase(Locale.ROOT)));
      program.arguments().stream().map(expand).forEach(command::add);
      var environment = new TreeMap<>(Map.of("HOME", home.toString()));
      for (var variable : program.environment().entrySet()) {
        // Java's own error would quote the value.
        if (!variable.getKey().matches("\\w+") || variable.getValue().contains("\0")) {
          throw new IOException("invalid environment variable for " + command.getFirst());
        }
        environment.put(variable.getKey(), expand.apply(variable.getValue()));
      }
      try (var child = new ChildProcess(command, directory, environment, guard)) {
        var _ = ChildProcess.thread(() -> feed(daemon, child));
        if (program.limit().isPresent()) {
          var _ = ChildProcess.thread(() -> child.enforce(program.limit().get()));
        }
        Chunks.send(child.stdout(), daemon, _ -> {});
        exit = child.await();
      }
    } finally {
      Directories.deleteTree(files);
    }
    RoundMessages.write(daemon, exit);
  }

  /// After a failure the program is ended first, so that it never takes its input for complete.
  private static void feed(TransferStream daemon, ChildProcess child) {
    try (var stdin = new Chunks.ProcessInput(child.stdin())) {
      try {
        daemon.in().transferTo(stdin);
      } catch (IOException e) {
        child.abort(e);
      }
    }
  }
}
