package skep.protocol;

import java.util.Optional;
import skep.model.ClusterObject;

/// A read that can come with a [StackState], which saves a client its round trip.
public enum StackRead {
  ALL_SERVICES("services"),
  SERVICES("services"),
  TASKS("tasks"),
  NODES("nodes"),
  NETWORKS("skep/networks"),
  VOLUMES("skep/volumes"),
  IMAGES("skep/images"),
  ROUTES("skep/routes"),
  BLOCKED_PORTS("skep/blocked-ports"),
  ORIGINS("skep/stack-origins"),
  VARIABLES("skep/stacks/{id}/variables"),
  SOURCES("skep/stacks/{id}/sources"),
  KEPT_IMAGES("skep/stacks/{id}/kept-images"),
  WHOAMI("skep/whoami"),
  STATUS("skep/status"),
  CERTIFICATES("certificates"),
  PORTS("skep/ingress"),
  NETWORK_PROBLEMS("skep/networks/problems"),
  VOLUMES_WITH_FILES("skep/volumes"),
  DATA_WARNINGS("skep/data-warnings");

  /// The query parameter that names the wanted reads, separated by commas.
  public static final String PARAMETER = "with";

  private final String route;

  StackRead(String route) {
    this.route = route;
  }

  public String path(String stack) {
    return "/" + route.replace("{id}", stack);
  }

  /// The value of Docker's filter `label`, if it reads only the stack's objects.
  public Optional<String> label(String stack) {
    return this == SERVICES || this == TASKS
        ? Optional.of(ClusterObject.STACK_LABEL + "=" + stack)
        : Optional.empty();
  }
}
