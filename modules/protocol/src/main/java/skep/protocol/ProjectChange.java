package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.ClusterObject.Version;
import skep.model.Fields;

/// The part of a [StackDocument] about a project's variables. The leader applies it together with
/// the services, or refuses both.
///
/// @param variablesRead the version of the variables that the specs were made with; empty if they
///   use none
/// @param servicesRead for a change of variables: the versions of all the stack's services, by name
/// @param set variables to store
/// @param removed names of variables to remove
/// @param authors for the variables in `set` that come from a backup, the deployer who had set
///   each, by variable name. Only an administrator's request can name authors
@Json
public record ProjectChange(
    @Json.Property("VariablesRead") Optional<Version> variablesRead,
    @Json.Property("ServicesRead") SortedMap<String, Version> servicesRead,
    @Json.Property("Set") SortedMap<String, String> set,
    @Json.Property("Removed") List<String> removed,
    @Json.Property("Sources") List<ServicesSource> sources,
    @Json.Property("Authors") SortedMap<String, String> authors) {

  public ProjectChange {
    variablesRead = Fields.option(variablesRead);
    servicesRead = Fields.map(servicesRead);
    set = Fields.map(set);
    removed = Fields.list(removed);
    sources = Fields.list(sources);
    authors = Fields.map(authors);
  }

  public boolean changesVariables() {
    return !set.isEmpty() || !removed.isEmpty();
  }

  @Override
  public String toString() {
    return "ProjectChange" + set.keySet();
  }

  /// What some services are made from.
  ///
  /// @param data of a [skep.model.ProjectSource]; empty: unknown
  @Json
  public record ServicesSource(
      @Json.Property("Services") List<String> services, @Json.Property("Data") String data) {
    public ServicesSource {
      services = Fields.list(services);
      data = Fields.text(data);
    }
  }
}
