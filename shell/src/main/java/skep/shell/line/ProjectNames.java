package skep.shell.line;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import skep.shell.names.NameSlots.NameForm;

/// Adds the short names of the current project to what Tab offers. Pure.
final class ProjectNames {
  private ProjectNames() {}

  /// @param isTyped whether the word has begun; until then a short name hides its full one
  static Names offered(Names names, NameForm form, boolean isTyped) {
    return form == NameForm.FULL
        ? names
        : new Names(kind ->
            switch (kind) {
              case SERVICE, TASK, NETWORK, VOLUME, SECRET, CONFIG ->
                  withShort(names, kind, form == NameForm.SHORT, isTyped);
              default -> names.of(kind);
            });
  }

  private static SequencedMap<String, String> withShort(
      Names names, Names.Kind kind, boolean isShortOnly, boolean isTyped) {
    var all = names.of(kind);
    var prefix = all.isEmpty() ? "" : names.project().get().map(name -> name + "_").orElse("");
    if (prefix.isEmpty()) {
      return all;
    }
    var offered = new LinkedHashMap<String, String>();
    var others = new LinkedHashMap<>(all);
    all.forEach((name, description) -> {
      var key = name.startsWith(prefix) ? name.substring(prefix.length()) : "";
      if (!key.isEmpty() && (isShortOnly || !all.containsKey(key))) {
        offered.put(key, description);
        if (!isTyped) {
          others.remove(name);
        }
      }
    });
    if (!isShortOnly) {
      offered.putAll(others);
    }
    return offered;
  }
}
