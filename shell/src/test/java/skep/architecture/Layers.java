package skep.architecture;

import static skep.architecture.Packages.skep;

import java.util.List;

/// The layer of each package of the modules that make a daemon. A new package gets its layer here.
final class Layers {
  static final Packages BASE = skep("base text");
  static final Packages MODEL = skep("model.. base.text protocol.model.. spec..");
  static final Packages STORE = skep("core.store..");
  static final Packages DECISIONS =
      skep(
          """
          compose.. health ingress.http.. ingress.http2.. ingress.table..
          core.access core.allocator.. core.canary core.certificates.. core.cron core.deployments
          core.devices core.firewall.. core.history core.images core.notices.. core.orchestrator..
          core.overlay.plan.. core.overlay.table.. core.reconcile.. core.rehearse.. core.revisions
          core.dispatch core.members core.routing core.scheduler.. core.upgrade core.urls core.volumes..
          """);
  static final Packages EVENT_LOOP = skep("cluster.loop");
  static final Packages LOOPS_AND_PORTS =
      skep(
          """
          base.outgoing client health.problems.. core.requests
          protocol protocol.backup.. protocol.oci protocol.tree
          ingress ingress.auth ingress.ca ingress.control.. ingress.libc ingress.log
          ingress.password ingress.pem ingress.tls..
          cluster.agent.. cluster.ca.. cluster.containers.. cluster.data.backups cluster.data.copier
          cluster.data.files cluster.delivery cluster.dispatcher.. cluster.engine cluster.manager..
          cluster.overlay cluster.seal.. cluster.session.. cluster.stats.. cluster.transfer
          cluster.api cluster.api.backups cluster.api.images cluster.api.ingress cluster.api.json
          cluster.api.local cluster.api.logs cluster.api.networks cluster.api.nodes
          cluster.api.problems cluster.api.rehearse cluster.api.secrets cluster.api.server
          cluster.api.services cluster.api.stats cluster.api.swarm cluster.api.tasks
          cluster.api.transfers cluster.api.usage cluster.api.users cluster.api.view
          cluster.api.volumes
          """);
  static final Packages ADAPTERS =
      skep(
          """
          ingress.boring.. ingress.jdktls.. ingress.linux.. ingress.portable..
          cluster.acme.. cluster.api.http.. cluster.engine.docker.. cluster.engine.embedded..
          cluster.firewall.linux.. cluster.ingress.nft.. cluster.overlay.linux.. cluster.probe cluster.raft..
          cluster.transport.. cluster.webhook..
          """);
  static final Packages NODE = skep("cluster.node.. ingress.proxy");

  static final List<Packages> FROM_THE_BOTTOM =
      List.of(BASE, MODEL, STORE, DECISIONS, EVENT_LOOP, LOOPS_AND_PORTS, ADAPTERS, NODE);

  /// The modules for users' machines, which have rules of their own.
  static final Packages CLIENTS =
      skep("bootstrap.. common.. project.. shell.. tui..").and(Packages.of("skep"));

  /// The classes of all other modules.
  static final List<MainClass> DAEMON =
      MainClass.ALL.stream().filter(each -> !CLIENTS.has(each.name())).toList();

  private Layers() {}
}
