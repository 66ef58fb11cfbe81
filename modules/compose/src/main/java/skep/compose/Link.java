package skep.compose;

import java.util.List;

/// An entry of `links` with an alias, `db:database`. It becomes an alias of the linked service,
/// which nodes of every version resolve; an ambiguous one becomes a {@link skep.spec.ServiceLinks}
/// label of the linking service.
record Link(String service, String alias) {

  static List<Link> of(ComposeNode service) {
    return service.texts("links").stream()
        .map(text -> text.split(":", 2))
        .filter(parts -> parts.length == 2 && !parts[0].isEmpty() && !parts[1].isEmpty())
        .map(parts -> new Link(parts[0], parts[1]))
        .toList();
  }

  /// Whether the alias means something else to another service of the file. One with a dot may be a
  /// public name, as in `proxy:api.example.com`, which the proxy itself must still resolve.
  boolean isAmbiguous(ComposeNode file) {
    var services = file.fields("services");
    return !alias.equals(service)
        && (alias.contains(".")
            || services.containsKey(alias)
            || services.values().stream()
                .flatMap(each -> of(each).stream())
                .anyMatch(other -> other.alias.equals(alias) && !other.service.equals(service)));
  }
}
