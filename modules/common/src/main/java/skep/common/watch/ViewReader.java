package skep.common.watch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.SwarmStatus;
import skep.common.ApiRead;
import skep.common.CertificatesApi;
import skep.common.ImagesApi;
import skep.common.IngressApi;
import skep.common.NetworksApi;
import skep.common.VersionCheck;
import skep.common.VolumesApi;
import skep.health.SwarmObjects;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.SwarmNews;
import skep.health.problems.ViewPart;
import skep.model.ClusterObject;

/// Reads the [parts][ViewPart] of a [SwarmView], once for a command and repeatedly for a
/// [SwarmWatch]. All interfaces therefore follow the same rule: a part that the daemon refuses is
/// empty, and is in [SwarmView#unread] with the reason.
///
/// Not thread-safe.
final class ViewReader {

  private final Requests requests;
  private final SortedMap<ViewPart, String> unread = new TreeMap<>();

  /// Sends GET requests, several in one round trip.
  interface Requests {
    /// Sends the request. The returned supplier waits for the response, and returns its result.
    <T> Supplier<T> begin(ApiRead<T> read);
  }

  ViewReader(Requests requests) {
    this.requests = requests;
  }

  /// Reads a view once. The view has the manager's time, so that a wrong clock on this machine
  /// makes nothing overdue. Both suppliers are called after all other requests have been sent.
  ///
  /// @param objects the services, tasks and nodes
  SwarmView read(Supplier<List<ClusterObject>> objects, Supplier<SwarmStatus> status) {
    var certificates = begin(ViewPart.CERTIFICATES, CertificatesApi.list());
    var networks = begin(ViewPart.NETWORKS, NetworksApi.list());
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
    var ports = begin(ViewPart.PORTS, IngressApi.ports());
    var routes = begin(ViewPart.ROUTES, IngressApi.routes());
    var networks = begin(ViewPart.NETWORK_PROBLEMS, NetworksApi.problems());
    return (status, connection) ->
        new SwarmNews.Observed(status, ports.get(), routes.get(), networks.get(), connection);
  }

  Supplier<SwarmData> beginData() {
    var volumes = begin(ViewPart.VOLUMES, VolumesApi.withFiles());
    var warnings = begin(ViewPart.DATA_WARNINGS, VolumesApi.dataWarnings());
    var images = begin(ViewPart.IMAGES, ImagesApi.list());
    return () -> new SwarmData(volumes.get(), warnings.get(), images.get());
  }

  /// The parts whose last reading was refused, with the reasons.
  SortedMap<ViewPart, String> unread() {
    return new TreeMap<>(unread);
  }

  private <T> Supplier<List<T>> begin(ViewPart part, ApiRead<List<T>> read) {
    var response = requests.begin(read);
    return () -> {
      unread.remove(part);
      try {
        return response.get();
      } catch (ApiException e) {
        unread.put(part, VersionCheck.reason(e));
        return List.of();
      }
    };
  }
}
