package skep.shell.rules;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The directory of a Compose project under test.
///
/// Services that merge `*base` have an image, and their updates are monitored for no time. With
/// `*pausing` as its `deploy`, a service is not taken back.
record ComposeDirectory(Path path) {
  private static final String BASE =
      """
      x-deploy: &deploy
        update_config: {monitor: 1ms}
        rollback_config: {monitor: 1ms}
      x-pausing: &pausing
        <<: *deploy
        update_config: {monitor: 1ms, failure_action: pause}
      x-base: &base {image: registry.test/app, deploy: *deploy}
      """;

  static ComposeDirectory create(Path parent, String name) throws IOException {
    return new ComposeDirectory(Files.createDirectories(parent.resolve(name)));
  }

  ComposeDirectory compose(String text) throws IOException {
    return write("compose.yaml", BASE + text);
  }

  ComposeDirectory write(String name, String text) throws IOException {
    var file = path.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    return this;
  }

  /// The command line that runs `command` in this directory.
  String line(String command) {
    return command + " --project-directory " + path;
  }
}
