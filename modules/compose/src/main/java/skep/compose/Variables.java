package skep.compose;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.compose.ComposeNode.Mapping;
import skep.compose.ComposeNode.Scalar;
import skep.compose.ComposeNode.Sequence;
import skep.model.CanaryRule;
import skep.spec.ProjectBackup;
import skep.text.Value;

/// The variables that a Compose file may use.
///
/// @param project the project's name; empty while it is not known
record Variables(SortedMap<String, String> values, Dialect dialect, String project) {
  static final String PROJECT_NAME = "COMPOSE_PROJECT_NAME";

  Variables {
    values = new TreeMap<>(values);
  }

  Optional<String> value(String name) {
    return Optional.ofNullable(values.get(name));
  }

  /// These variables, and those of `more` that are not set here.
  Variables over(SortedMap<String, String> more) {
    var all = new TreeMap<>(more);
    all.putAll(values);
    return new Variables(all, dialect, project);
  }

  /// Compose sets the project's name as a variable. In a stack the name only replaces a missing
  /// value, never a default: `${COMPOSE_PROJECT_NAME:-app}_data` may name a volume that has data.
  Variables inProject(String name) {
    var all = new TreeMap<>(values);
    if (dialect == Dialect.COMPOSE) {
      all.put(PROJECT_NAME, name);
    }
    return new Variables(all, dialect, name);
  }

  /// `node` with all variables in its values filled in. Keys stay as they are.
  ComposeNode fill(ComposeNode node, String path, ComposeFaults faults) {
    return switch (node) {
      case Scalar(var value, var place) when value.text().indexOf('$') >= 0 ->
          new Scalar(Value.of(fill(value.text(), path, place, faults)), place);
      case Scalar scalar -> scalar;
      case Sequence(var items, var place) -> {
        var filled = new ArrayList<ComposeNode>();
        for (var item : items) {
          filled.add(fill(item, path + "." + filled.size(), faults));
        }
        yield new Sequence(filled, place);
      }
      case Mapping(var fields, var replaced, var place) -> {
        var filled = new LinkedHashMap<String, ComposeNode>();
        var prefix = path.isEmpty() ? "" : path + ".";
        fields.forEach((name, field) ->
            filled.put(
                name, isFilled(name, prefix + name) ? fill(field, prefix + name, faults) : field));
        yield new Mapping(filled, replaced, place);
      }
    };
  }

  /// Any other key that begins with x- is only read where an alias brings its value elsewhere.
  static boolean isFilled(String key, String path) {
    return !key.startsWith("x-")
        || path.equals(ProjectBackup.KEY)
        || path.equals(PageFiles.KEY)
        || (key.equals(CanaryRule.KEY) && path.startsWith("services."));
  }

  private String fill(String text, String path, ComposeNode.Place place, ComposeFaults faults) {
    var interpolation =
        new Interpolation(
            this::value,
            name -> {
              if (name.equals(PROJECT_NAME) && !project.isEmpty()) {
                return project;
              }
              faults.unset(place, path, name);
              return "";
            },
            dialect);
    try {
      return faults.expanded(() -> interpolation.fill(text));
    } catch (Interpolation.MissingVariable e) {
      faults.missing(place, path, e.variable, String.valueOf(e.getMessage()));
      return text;
    } catch (IllegalArgumentException e) {
      faults.fault(place, path, e);
      return text;
    }
  }
}
