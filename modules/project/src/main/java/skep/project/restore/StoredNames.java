package skep.project.restore;

import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import skep.common.FilesApi;
import skep.common.ProjectContext;
import skep.compose.StackSpecs;
import skep.model.StoredFile;
import skep.model.StoredFile.FileSpec;
import skep.project.stack.SpecJson;
import skep.text.Value;

/// The names of secrets or of configs, in the swarm and in a project.
enum StoredNames {
  SECRETS("secret"),
  CONFIGS("config");

  final String word;

  StoredNames(String word) {
    this.word = word;
  }

  List<String> inSwarm(ProjectContext context) {
    return context.get(api().list()).stream().map(StoredFile::name).toList();
  }

  FilesApi<?> api() {
    return FilesApi.of(word + "s");
  }

  SortedMap<String, Value> inFiles(StackSpecs specs) {
    return this == SECRETS ? specs.secrets() : specs.configs();
  }

  SortedMap<String, FileSpec> in(SavedValues saved) {
    return this == SECRETS ? saved.secrets : saved.configs;
  }

  /// Those that services use, and that neither the files nor the swarm have.
  SortedSet<String> missing(ProjectContext context, StackSpecs specs) {
    var names = new TreeSet<String>();
    for (var spec : specs.services().values()) {
      var container = SpecJson.container(spec);
      (this == SECRETS ? container.secrets() : container.configs())
          .forEach(file -> names.add(file.name()));
    }
    names.removeAll(inFiles(specs).keySet());
    names.removeAll(inSwarm(context));
    return names;
  }

  String howToCreate(Collection<String> names) {
    return names.stream()
        .map(name -> "`skep %s create %s FILE`".formatted(word, name))
        .collect(Collectors.joining(", "));
  }
}
