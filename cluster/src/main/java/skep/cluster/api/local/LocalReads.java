package skep.cluster.api.local;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.util.Collections;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.pcollections.TreePMap;
import skep.client.ApiClient;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.JsonList;
import skep.cluster.api.ReadAccess;
import skep.cluster.api.server.SwarmApi;
import skep.health.LeaderStatus;
import skep.health.SwarmObjects;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.User;
import skep.model.Volume;

/// Reads from this node's {@link SwarmApi}.
final class LocalReads implements ReadAccess {
  private final SwarmApi api;

  LocalReads(SwarmApi api) {
    this.api = api;
  }

  @Override
  public CompletableFuture<ApiResponse> get(String pathAndQuery) {
    int mark = pathAndQuery.indexOf('?');
    var path = mark < 0 ? pathAndQuery : pathAndQuery.substring(0, mark);
    var query = new TreeMap<String, String>();
    if (mark >= 0) {
      for (var parameter : pathAndQuery.substring(mark + 1).split("&")) {
        int equals = parameter.indexOf('=');
        query.put(
            decoded(parameter.substring(0, equals)), decoded(parameter.substring(equals + 1)));
      }
    }
    var headers = new TreeMap<>(Collections.singletonMap(ApiClient.SCOPE, "swarm"));
    headers.put(JsonList.STREAM, "1");
    return api.handle(new ApiRequest("GET", decoded(path), query, headers, "", new Origin.Local()));
  }

  private static String decoded(String text) {
    return URLDecoder.decode(text, UTF_8);
  }

  @Override
  public Optional<LocalCopy> copy() {
    return api.manager()
        .map(manager -> {
          var state = manager.knownState();
          var objects = TreePMap.<String, TreePMap<String, ClusterObject>>empty();
          for (var kind : ObjectKind.all()) {
            if (kind.isReadable() || kind.equals(Volume.KIND) || kind.equals(User.KIND)) {
              objects = objects.plus(kind.constant(), TreePMap.fromSortedMap(state.all(kind)));
            }
          }
          var leader =
              LeaderStatus.of(manager.group()) instanceof LeaderStatus.Led(var id) ? id : "";
          return new LocalCopy(new SwarmObjects(state.revision(), objects), leader);
        });
  }
}
