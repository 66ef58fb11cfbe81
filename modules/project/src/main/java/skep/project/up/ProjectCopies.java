package skep.project.up;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.compose.ComposeApp;
import skep.model.Service;
import skep.project.stack.SpecJson;
import skep.text.ImageName;

/// The other stacks that were deployed from the same project. Pure.
///
/// @param usualName the project's name without `-p` and `COMPOSE_PROJECT_NAME`
/// @param swarm all services
/// @param own those of this copy
/// @param services those of the other copies
record ProjectCopies(
    ComposeApp app,
    String usualName,
    List<Service> swarm,
    List<Service> own,
    List<Service> services) {

  static ProjectCopies find(ComposeApp app, String usualName, List<Service> swarm) {
    var copies =
        swarm.stream()
            .map(Service::stack)
            .distinct()
            .filter(stack -> !stack.isEmpty() && !stack.equals(app.name()))
            .filter(stack -> stack.equals(usualName) || isAlike(app, usualName, stack, swarm))
            .toList();
    return new ProjectCopies(
        app,
        usualName,
        swarm,
        swarm.stream().filter(service -> service.stack().equals(app.name())).toList(),
        swarm.stream().filter(service -> copies.contains(service.stack())).toList());
  }

  /// Whether this is a copy of that stack, and not the other way round.
  boolean isCopyOf(String stack) {
    return !stack.equals(app.name())
        && (stack.equals(usualName) || app.name().startsWith(stack + "-"));
  }

  /// Most services have the same names and images. For a single one that could be chance.
  private static boolean isAlike(
      ComposeApp app, String usualName, String stack, List<Service> swarm) {
    var theirs = new TreeMap<String, String>();
    swarm.stream()
        .filter(service -> service.name().startsWith(stack + "_") && service.stack().equals(stack))
        .forEach(service ->
            put(
                theirs,
                stack,
                service.name(),
                service.spec().taskTemplate().containerSpec().image()));
    var ours = new TreeMap<String, String>();
    app.specs()
        .services()
        .forEach((name, spec) -> put(ours, app.name(), name, SpecJson.image(spec)));
    long common = ours.keySet().stream().filter(theirs::containsKey).count();
    long same = ours.entrySet().stream().filter(each -> isIn(theirs, each)).count();
    boolean isNamedSo =
        !usualName.equals(app.name())
            || app.name().startsWith(stack + "-")
            || stack.startsWith(app.name() + "-");
    return 2 * common > Math.min(ours.size(), theirs.size())
        && 2 * same > common
        && (isNamedSo || same > 1);
  }

  private static boolean isIn(Map<String, String> images, Map.Entry<String, String> service) {
    return service.getValue().equals(images.get(service.getKey()));
  }

  /// The service's key with its image's repository, which a build names after the stack.
  private static void put(
      SortedMap<String, String> images, String stack, String service, String image) {
    var repository = ImageName.repository(image);
    images.put(
        service.substring(stack.length() + 1),
        repository.startsWith(stack + "-") ? repository.substring(stack.length()) : repository);
  }
}
