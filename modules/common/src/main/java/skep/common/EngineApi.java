package skep.common;

import java.util.List;
import skep.text.Value;

/// The routes that a daemon passes on to its node's Docker Engine. A node without an Engine, as in
/// the demo, responds with 404.
public final class EngineApi {
  private EngineApi() {}

  public static ApiRead<Value> containers(String label) {
    return CallPath.of("containers", "json")
        .flag("all", true)
        .filter("label", List.of(label))
        .text()
        .json();
  }

  public static ApiRead<Value> container(String id) {
    return CallPath.of("containers", id, "json").text().json();
  }

  public static ApiRead<Value> processes(String container) {
    return CallPath.of("containers", container, "top").text().json();
  }

  public static ApiRead<Value> images(String reference) {
    return CallPath.of("images", "json").filter("reference", List.of(reference)).text().json();
  }

  public static ApiRead<Value> image(String name) {
    return CallPath.of("images/%s/json".formatted(name).split("/", -1)).text().json();
  }

  public static ApiRead<Value> volumes() {
    return CallPath.of("volumes").text().json();
  }

  public static ApiRead<Value> network(String name) {
    return CallPath.of("networks", name).with("scope", "local").text().json();
  }

  public static ApiWrite<String> removeNetwork(String name) {
    return CallPath.of("networks", name).with("scope", "local").delete();
  }
}
