package skep.shell.names;

import java.util.List;
import java.util.Locale;
import skep.client.ApiPath;
import skep.model.ClusterObject;
import skep.shell.kit.CommandContext;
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
    var path = ApiPath.of(word() + "s");
    return switch (this) {
      case SERVICE, SECRET, CONFIG -> texts(context.get(path.filter("name", prefix)), "Spec.Name");
      case NETWORK -> texts(context.get(path), "Name");
      case VOLUME -> texts(context.get("skep", "volumes"), "Name");
      case NODE -> texts(context.get(path), "Description.Hostname");
      case TASK, STACK -> List.of();
    };
  }

  /// The names of a stack's services.
  static List<String> servicesOf(CommandContext context, String stack) {
    var path = ApiPath.of("services").filter("label", ClusterObject.STACK_LABEL + "=" + stack);
    return texts(context.get(path), "Spec.Name");
  }

  private static List<String> texts(Value list, String field) {
    return list.items().stream().map(each -> each.at(field).text()).toList();
  }
}
