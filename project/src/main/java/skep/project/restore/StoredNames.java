package skep.project.restore;

import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import skep.common.ProjectContext;
import skep.compose.StackSpecs;
import skep.project.stack.SpecJson;

/// The names of secrets or of configs, in the swarm and in a project.
enum StoredNames {
  SECRETS("secret"),
  CONFIGS("config");

  final String word;

  StoredNames(String word) {
    this.word = word;
  }

  List<String> inSwarm(ProjectContext context) {
    return context.get(word + "s").items().stream().map(it -> it.at("Spec.Name").text()).toList();
  }

  /// Those that services use, and that neither the files nor the swarm have.
  SortedSet<String> missing(ProjectContext context, StackSpecs specs) {
    var names = new TreeSet<String>();
    for (var spec : specs.services().values()) {
      var container = SpecJson.container(spec);
      (this == SECRETS ? container.secrets() : container.configs())
          .forEach(file -> names.add(file.name()));
    }
    names.removeAll((this == SECRETS ? specs.secrets() : specs.configs()).keySet());
    names.removeAll(inSwarm(context));
    return names;
  }

  String howToCreate(Collection<String> names) {
    return names.stream()
        .map(name -> "`skep %s create %s FILE`".formatted(word, name))
        .collect(Collectors.joining(", "));
  }
}
