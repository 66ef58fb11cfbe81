package skep.common.watch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.DataWarning;
import skep.client.IngressPort;
import skep.client.NetworkProblem;
import skep.client.PushedImages.ImageUse;
import skep.client.RouteInfo;
import skep.client.SwarmStatus;
import skep.common.VersionCheck;
import skep.model.Certificate;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.VolumeInfo;
import skep.view.SwarmObjects;
import skep.watch.SwarmData;
import skep.watch.SwarmView;
import skep.watch.SwarmView.DaemonConnection;
import skep.watch.SwarmView.SwarmNews;
import skep.watch.ViewPart;

/// Reads the [parts][ViewPart] of a [SwarmView], once for a command and repeatedly for a
/// [SwarmWatch]. All interfaces therefore follow the same rule: a part that the daemon
/// refuses is empty, and is in [SwarmView#unread] with the reason.
///
/// Not thread-safe.
public final class ViewReader {
  

  private final Requests requests;
  private final SortedMap<ViewPart, String> unread = new TreeMap<>();

  /// Sends GET requests, several in one round trip.
  public interface Requests {
    /// Sends the request. The returned supplier waits for the response, and returns its body.
    Supplier<String> begin(ApiPath path);
  }

  public ViewReader(Requests requests) {
    this.requests = requests;
  }

  /// Reads a view once. The view has the manager's time, so that a wrong clock on this machine
  /// makes nothing overdue. Both suppliers are called after all other requests have been sent.
  ///
  /// @param objects the services, tasks and nodes
  public SwarmView read(Supplier<List<ClusterObject>> objects, Supplier<SwarmStatus> status) {
    var certificates = begin(ViewPart.CERTIFICATES, Certificate.class, ApiPath.of("certificates"));
    var networks = begin(ViewPart.NETWORKS, Network.class, ApiPath.of("skep", "networks"));
    var observed = beginObserved();
    var data = beginData();

    var all = new ArrayList<>(objects.get());
    all.addAll(certificates.get());
    all.addAll(networks.get());
    var known = status.get();
    var news =
        List.of(
            observed.apply(known, new DaemonConnection.Live(known.source(), Duration.ZERO, "")),
            new SwarmNews.Loaded(SwarmObjects.of(1, all)),
            new SwarmNews.DataRead(data.get()),
            new SwarmNews.Refused(unread()));
    return SwarmView.UNKNOWN.after(news, known.now());
  }

  /// Requests the reports that only the leader has.
  BiFunction<SwarmStatus, DaemonConnection.Live, SwarmNews.Observed> beginObserved() {
    var ports = begin(ViewPart.PORTS, IngressPort.class, ApiPath.of("skep", "ingress"));
    var routes = begin(ViewPart.ROUTES, RouteInfo.class, ApiPath.of("skep", "routes"));
    var networks =
        begin(
            ViewPart.NETWORK_PROBLEMS,
            NetworkProblem.class,
            ApiPath.of("skep", "networks", "problems"));
    return (status, connection) ->
        new SwarmNews.Observed(status, ports.get(), routes.get(), networks.get(), connection);
  }

  Supplier<SwarmData> beginData() {
    var volumes =
        begin(ViewPart.VOLUMES, VolumeInfo.class, ApiPath.of("skep", "volumes").with("files", "1"));
    var warnings =
        begin(ViewPart.DATA_WARNINGS, DataWarning.class, ApiPath.of("skep", "data-warnings"));
    var images = begin(ViewPart.IMAGES, ImageUse.class, ApiPath.of("skep", "images"));
    return () -> new SwarmData(volumes.get(), warnings.get(), images.get());
  }

  /// The parts whose last reading was refused, with the reasons.
  SortedMap<ViewPart, String> unread() {
    return new TreeMap<>(unread);
  }

  private <T> Supplier<List<T>> begin(ViewPart part, Class<T> type, ApiPath path) {
    var response = requests.begin(path);
    return () -> {
      unread.remove(part);
      try {
        return ModelJson.readList(type, response.get());
      } catch (ApiException e) {
        unread.put(part, VersionCheck.reason(e));
        return List.of();
      }
    };
  }
}
