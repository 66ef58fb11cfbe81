package skep.ingress;

import java.util.concurrent.atomic.AtomicLong;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.DataPath.PortTraffic;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;

/// A published port as currently served: its tasks, options and counters. Listeners read it for
/// each connection, so a new table needs no notification. Any thread may call it.
public final class ServedPort {
  private final PublishedPort published;
  private final String nodeId;
  private final Rotation rotation;
  private final HoldWindow hold = new HoldWindow();
  private final AtomicLong accepted = new AtomicLong();
  private final AtomicLong closed = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();
  private final AtomicLong bytesIn = new AtomicLong();
  private final AtomicLong bytesOut = new AtomicLong();
  private volatile RouteOptions options;
  private volatile String serviceId;
  private volatile String serviceName;

  public ServedPort(PortRoute route, DataPathSettings settings) {
    this.published = route.published();
    this.nodeId = settings.nodeId();
    this.rotation = new Rotation(settings.ejection());
    this.options = route.options();
    this.serviceId = route.serviceId();
    this.serviceName = route.serviceName();
    update(route);
  }

  void update(PortRoute route) {
    options = route.options();
    serviceId = route.serviceId();
    serviceName = route.serviceName();
    hold.update(route.holdMillis(), !route.backends().isEmpty(), System.nanoTime());
    rotation.replace(
        route.backends().stream().map(backend -> new Target(backend, nodeId)).toList());
  }

  public PublishedPort published() {
    return published;
  }

  public Rotation rotation() {
    return rotation;
  }

  public HoldWindow hold() {
    return hold;
  }

  public String serviceId() {
    return serviceId;
  }

  public RouteOptions options() {
    return options;
  }

  public void accepted() {
    accepted.incrementAndGet();
  }

  public void closed() {
    closed.incrementAndGet();
  }

  /// A connection that no task accepted, or that exceeded a limit.
  public void refused() {
    refused.incrementAndGet();
  }

  public void carriedIn(Target target, long bytes) {
    bytesIn.addAndGet(bytes);
    target.carriedIn(bytes);
  }

  public void carriedOut(Target target, long bytes) {
    bytesOut.addAndGet(bytes);
    target.carriedOut(bytes);
  }

  PortTraffic traffic() {
    return new PortTraffic(
        published,
        serviceName,
        accepted.get(),
        accepted.get() - closed.get(),
        refused.get(),
        bytesIn.get(),
        bytesOut.get(),
        rotation.everyone().stream().map(Target::traffic).toList());
  }
}
