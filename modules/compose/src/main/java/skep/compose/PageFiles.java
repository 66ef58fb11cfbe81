package skep.compose;

import java.util.LinkedHashMap;
import java.util.Optional;
import skep.compose.ComposeNode.Mapping;
import skep.model.RouteLabels;
import skep.spec.RoutePage;

/// Turns the project's own error pages into configs, and into labels of the services with routes.
record PageFiles(ComposeProject project, String stack) {
  static final String KEY = "x-skep-pages";

  Mapping complete(Mapping file) {
    var pages = file.mapping(KEY);
    if (pages.isEmpty()) {
      return file;
    }
    var place = pages.get().place();
    var configs = new LinkedHashMap<>(file.fields("configs"));
    var labels = new LinkedHashMap<String, ComposeNode>();
    for (var page : RoutePage.values()) {
      var path = pages.get().get(page.key());
      if (path.isPresent() && isUsable(page, path.get())) {
        var key = "skep-page-" + page.key();
        configs.put(key, new Mapping(new LinkedHashMap<>(), place).with("file", path.get()));
        labels.put(page.label(), ComposeNode.text(stack + "_" + key, place));
      }
    }
    if (file.fields("services").values().stream().noneMatch(PageFiles::hasRoutes)) {
      if (project.omitted().isEmpty()) {
        project.faults().warn(place, KEY, "has no effect: no service has a route");
      }
      return file;
    }
    return ComposeProject.eachService(
        file.with("configs", new Mapping(configs, place)),
        (_, service) -> {
          if (!hasRoutes(service)) {
            return service;
          }
          var deploy = service.mapping("deploy").orElseThrow();
          var all = new LinkedHashMap<>(deploy.fields("labels"));
          labels.forEach(all::putIfAbsent);
          return service.with("deploy", deploy.with("labels", new Mapping(all, place)));
        });
  }

  private static boolean hasRoutes(ComposeNode service) {
    return service.get("deploy").stream()
        .flatMap(deploy -> deploy.fields("labels").keySet().stream())
        .anyMatch(RouteLabels::isAboutRoutes);
  }

  private boolean isUsable(RoutePage page, ComposeNode given) {
    var path = given.toValue().text();
    var shown = project.sourceFiles().shown(path);
    var fault = fault(path).map(reason -> shown + ": " + reason);
    fault.ifPresent(text -> project.faults().fault(given.place(), KEY + "." + page.key(), text));
    return fault.isEmpty();
  }

  private Optional<String> fault(String path) {
    Optional<byte[]> data;
    try {
      data = project.files().data(path);
    } catch (IllegalArgumentException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
    if (data.isEmpty()) {
      return Optional.of("there is no such file");
    }
    int bytes = data.get().length;
    if (bytes > RoutePage.BYTES_MAX) {
      return Optional.of(
          "the page has %d bytes, and the limit is %d KiB; load images and fonts from another host"
              .formatted(bytes, RoutePage.BYTES_MAX >> 10));
    }
    return bytes == 0 ? Optional.of("the file is empty") : Optional.empty();
  }
}
