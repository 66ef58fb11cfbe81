package skep.tui.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.tui.lists.DashRows;

/// Finds the objects that a command line shares with commands that still run. It reads the words of
/// the lines, so menus, repairs and typed commands get the same warning.
public final class Overlaps {
  private static final Pattern COMMANDS = Pattern.compile("\\s*(&&|\\|\\||;)\\s*");

  /// Commands that are for the directory's whole project unless they name something.
  private static final Pattern OF_PROJECT =
      Pattern.compile("up|down|rollback|backup|restart|stop|start|env|maintenance|compose");

  private Overlaps() {}

  /// One sentence for each running command that works on an object of the line.
  public static List<String> warnings(DashModel model, String line) {
    var warnings = new ArrayList<String>();
    for (var run : model.runs().running()) {
      var shared = objects(model, line);
      shared.retainAll(objects(model, run.command()));
      boolean isRepeated = run.command().equals(line) && !model.isReading(line);
      if (run.invocation().equals(model.setup().invocation())
          && (isRepeated || !shared.isEmpty())) {
        warnings.add(
            "Another action is still running%s: %s. This one does not wait for it."
                .formatted(shared.isEmpty() ? "" : " on " + shared.getFirst(), run.title(model)));
      }
    }
    return warnings;
  }

  /// A sentence about the first service of the line whose update goes on after its command has
  /// ended.
  public static Optional<String> update(DashModel model, String line) {
    var objects = objects(model, line);
    return model.dashRows().services().stream()
        .filter(row ->
            row.service().rollout().isUpdating() && objects.contains("service " + row.name()))
        .map(row -> row.name() + " is still being updated.")
        .findFirst();
  }

  private static SortedSet<String> objects(DashModel model, String line) {
    var objects = new TreeSet<String>();
    for (var command : model.isReading(line) ? new String[0] : COMMANDS.split(line, -1)) {
      var words = List.of(command.split("[\\s='\"]+", -1));
      var project = model.projects().inDirectory().orElse("");
      var named =
          words.stream()
              .skip(1)
              .flatMap(word -> Stream.of(word, project + "_" + word))
              .flatMap(name -> named(model.dashRows(), name).stream())
              .toList();
      boolean isWhole = named.isEmpty() && OF_PROJECT.matcher(words.getFirst()).matches();
      objects.addAll(isWhole ? named(model.dashRows(), project) : named);
      if (words.getFirst().equals("bootstrap")) {
        objects.add("the hosts");
      }
    }
    return objects;
  }

  /// A task stands for its service. A project and a volume also stand for their services.
  private static List<String> named(DashRows rows, String name) {
    var objects = new ArrayList<String>();
    for (var row : rows.services()) {
      if ((name + ".").startsWith(row.name() + ".")
          || (!name.isEmpty() && row.service().stack().equals(name))) {
        objects.add("service " + row.name());
      }
    }
    for (var row : rows.nodes()) {
      if (row.name().equals(name) || row.node().id().equals(name)) {
        objects.add("node " + row.name());
      }
    }
    for (var volume : rows.swarm().data().volume(name).stream().toList()) {
      objects.add("volume " + name);
      volume.services().forEach(service -> objects.add("service " + service));
    }
    return objects;
  }
}
