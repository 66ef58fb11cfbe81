package skep.shell.format;

import java.util.regex.Pattern;

/// Cells of tables that say that something is wrong, by the header of their column.
final class TroubledCells {
  private static final Pattern COUNTS =
      Pattern.compile("^(\\d+)/(\\d+)(?! \\(\\d+/\\d+ completed)");

  private TroubledCells() {}

  static boolean isWrong(String header, String cell) {
    return switch (header) {
      case "STATUS" -> cell.matches("(Down|Disconnected).*");
      case "MANAGER STATUS" -> cell.equals("Unreachable");
      case "CURRENT STATE" -> cell.matches("(Failed|Rejected|Orphaned|Lost) .*");
      case "STATE" -> cell.matches("WAITING|UNAVAILABLE|MISSING");
      case "OUTCOME" -> cell.matches("(failed|rolled back).*|.*turned out bad");
      case "ERROR" -> !cell.isEmpty();
      case "REPLICAS" -> isShort(cell) || cell.endsWith("(failing)");
      default -> false;
    };
  }

  /// Whether fewer tasks run than are wanted: `2/3`.
  private static boolean isShort(String replicas) {
    var counts = COUNTS.matcher(replicas);
    return counts.find() && Long.parseLong(counts.group(1)) < Long.parseLong(counts.group(2));
  }
}
