package skep.shell.names;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import skep.client.ApiPath;
import skep.project.stack.Stacks;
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
    return listPath(prefix).map(path -> texts(context.get(path), nameField())).orElse(List.of());
  }

  private Optional<ApiPath> listPath(String prefix) {
    var path = ApiPath.of(word() + "s");
    return switch (this) {
      case SERVICE, SECRET, CONFIG -> Optional.of(path.filter("name", prefix));
      case NETWORK, NODE -> Optional.of(path);
      case VOLUME -> Optional.of(ApiPath.of("skep", "volumes"));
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
    var path = this == STACK ? Optional.of(Stacks.servicesOf(name)) : listPath(name);
    path.ifPresent(context.api()::prefetch);
  }

  /// The names of a stack's services.
  static List<String> servicesOf(CommandContext context, String stack) {
    return texts(context.get(Stacks.servicesOf(stack)), "Spec.Name");
  }

  private static List<String> texts(Value list, String field) {
    return list.items().stream().map(each -> each.at(field).text()).toList();
  }
}
