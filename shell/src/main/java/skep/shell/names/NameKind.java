package skep.shell.names;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import skep.common.ApiRead;
import skep.common.FilesApi;
import skep.common.NetworksApi;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.VolumesApi;
import skep.shell.command.CommandContext;
import skep.text.Value;

/// What a word of a command may name. Usage lines have these words.
enum NameKind {
  SERVICE,
  /// `web.1`
  TASK,
  VOLUME,
  NETWORK,
  SECRET,
  CONFIG,
  STACK,
  NODE;

  String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  boolean isInProjects() {
    return this != STACK && this != NODE;
  }

  /// Whether an object has exactly this name. Ids and prefixes do not count.
  boolean exists(CommandContext context, String name) {
    return switch (this) {
      case TASK -> name.indexOf('.') > 0 && SERVICE.exists(context, name.split("\\.", 2)[0]);
      case STACK -> !servicesOf(context, name).isEmpty();
      default -> names(context, name).contains(name);
    };
  }

  /// Includes all that start with `prefix`.
  List<String> names(CommandContext context, String prefix) {
    return list(prefix).map(read -> texts(context.get(read.json()), nameField())).orElse(List.of());
  }

  private Optional<ApiRead<?>> list(String prefix) {
    return switch (this) {
      case SERVICE -> Optional.of(ServicesApi.named(prefix));
      case SECRET, CONFIG ->
          Optional.of(FilesApi.of(word() + "s").list().filtered(Map.of("name", List.of(prefix))));
      case NETWORK -> Optional.of(NetworksApi.resources());
      case NODE -> Optional.of(NodesApi.list());
      case VOLUME -> Optional.of(VolumesApi.list());
      case TASK, STACK -> Optional.empty();
    };
  }

  private String nameField() {
    return switch (this) {
      case SERVICE, SECRET, CONFIG, TASK, STACK -> "Spec.Name";
      case NETWORK, VOLUME -> "Name";
      case NODE -> "Description.Hostname";
    };
  }

  /// Requests what [#exists] reads.
  void prefetch(CommandContext context, String name) {
    if (this == STACK) {
      context.prefetch(ServicesApi.ofStack(name));
    }
    list(name).ifPresent(context::prefetch);
  }

  /// The names of a stack's services.
  static List<String> servicesOf(CommandContext context, String stack) {
    return texts(context.get(ServicesApi.ofStack(stack).json()), "Spec.Name");
  }

  private static List<String> texts(Value list, String field) {
    return list.items().stream().map(each -> each.at(field).text()).toList();
  }
}
