package skep.shell.service;

import java.util.ArrayDeque;
import skep.common.Exit;
import skep.common.UserError;

/// One side of `skep cp`, and the path rules of `docker cp`. Pure.
///
/// @param task name of a service or task; empty: this machine
/// @param path as it was typed
public record CopyPath(String task, String path) {
  /// What is at a path.
  enum Found {
    NOTHING,
    FILE,
    DIRECTORY
  }

  /// A local name with a colon needs a slash before it, as in `./a:b`.
  public static CopyPath parse(String text) {
    int colon = text.indexOf(':');
    boolean isLocal = colon <= 0 || text.startsWith(".") || text.lastIndexOf('/', colon) >= 0;
    var parsed =
        isLocal
            ? new CopyPath("", text)
            : new CopyPath(text.substring(0, colon), text.substring(colon + 1));
    if (parsed.path.isEmpty()) {
      throw UserError.usage("\"%s\" has no path".formatted(text), "write it as SERVICE:/path");
    }
    if (text.equals("-")) {
      throw UserError.usage(
          "cp does not read or write tar streams", "use `skep exec -i SERVICE tar ...`");
    }
    return parsed;
  }

  public boolean isLocal() {
    return task.isEmpty();
  }

  /// `dir/.` means the contents of the directory.
  boolean isContents() {
    return ("/" + path).matches("(?s).*/\\.\\.?/*") || path.matches("/+");
  }

  boolean mustBeDirectory() {
    return isContents() || path.endsWith("/");
  }

  /// Absolute and without `.` and `..`. Paths in a container are relative to its root.
  String inContainer() {
    var names = new ArrayDeque<String>();
    for (var name : path.split("/", -1)) {
      switch (name) {
        case "", "." -> {}
        case ".." -> names.pollLast();
        default -> names.add(name);
      }
    }
    return "/" + String.join("/", names);
  }

  /// Whether this source goes into `destination` under its own name. Otherwise it becomes the
  /// destination, or is merged into it.
  boolean goesInside(Found source, CopyPath destination, Found there) {
    if (source == Found.NOTHING) {
      throw new UserError(Exit.NOT_FOUND, "no such file or directory: " + this, "");
    }
    if (source == Found.FILE && mustBeDirectory()) {
      throw new UserError(Exit.FAILED, "not a directory: " + this, "");
    }
    if (there == Found.DIRECTORY) {
      return !isContents();
    }
    if (source == Found.DIRECTORY && there == Found.FILE) {
      throw new UserError(
          Exit.CONFLICT,
          "cannot copy a directory to the file " + destination,
          "choose another name");
    }
    if (source == Found.FILE && destination.mustBeDirectory()) {
      throw new UserError(
          Exit.NOT_FOUND, "no such directory: " + destination, "create it, or name the new file");
    }
    return false;
  }

  @Override
  public String toString() {
    return isLocal() ? path : task + ":" + path;
  }
}
