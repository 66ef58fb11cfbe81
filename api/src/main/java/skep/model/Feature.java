package skep.model;

/// Something in the log or in a session that earlier versions of skep cannot read.
///
/// The constants below are the list of all format changes. All changes of one release share one
/// level, so any two releases with the same level read the same formats. A node reports its level
/// with its description; versions that report none have level 0. The leader writes a feature only
/// when all managers have its level, see `ClusterObject.feature`.
///
/// @param name for a refusal: "NAME needs a newer version of skep on HOST"
/// @param level the lowest that includes it
public record Feature(String name, int level) {
  /// Every version can read this.
  public static final Feature NONE = new Feature("", 0);

  // These were released together, and stored logs carry their common level.
  public static final Feature NETWORKS = new Feature("a network", 1);
  public static final Feature STORED_FILES = new Feature("a secret or config", 1);
  public static final Feature CONTAINER_OPTIONS = new Feature("a container option", 1);
  public static final Feature JOBS = new Feature("a job", 1);
  public static final Feature DEPENDS_ON = new Feature("a service that depends on others", 1);
  public static final Feature STACK_DOCUMENTS = new Feature("a stack as one document", 1);
  public static final Feature CERTIFICATES = new Feature("a certificate", 1);
  public static final Feature WEBHOOKS = new Feature("a webhook", 1);
  public static final Feature LIMITED_WORKERS = new Feature("limited worker access", 1);
  public static final Feature SOCKET_ACCESS = new Feature("the setting socket access", 1);
  public static final Feature ENCRYPTED_PORTS = new Feature("encryption of published ports", 1);
  public static final Feature METRICS_ADDRESS = new Feature("the setting metrics address", 1);

  // These were released with a level each.
  public static final Feature VOLUMES = new Feature("a volume with a home", 2);
  public static final Feature NETWORK_MTU = new Feature("a network with its own MTU", 3);
  public static final Feature ACME_BINDING = new Feature("an external account binding", 4);
  public static final Feature LARGE_SWARMS = new Feature("a swarm of this size", 5);
  public static final Feature HOST_IPS = new Feature("a port on one address", 6);
  public static final Feature TMPFS_OPTIONS = new Feature("an option of a tmpfs", 7);
  public static final Feature TASK_IMAGES = new Feature("the image that a task runs", 8);
  public static final Feature ROUTE_GUARDS = new Feature("access control for routes", 9);
  public static final Feature PROJECT_FILES = new Feature("a mount of project files", 10);
  public static final Feature PUSHED_IMAGES = new Feature("a pushed image", 11);
  public static final Feature REVISIONS = new Feature("a kept revision", 12);
  public static final Feature FULL_DISKS = new Feature("a node's full disk", 13);
  public static final Feature REGISTRY_LOGINS = new Feature("a registry login", 14);
  public static final Feature SCHEDULES = new Feature("a job with a schedule", 15);
  public static final Feature HISTORY = new Feature("the history of changes", 16);
  public static final Feature VOLUME_COPIES = new Feature("a move or standby copy of a volume", 17);
  public static final Feature VOLUME_BACKUPS = new Feature("a backup of a volume", 18);
  public static final Feature TASK_CAUSES = new Feature("the cause in a task's status", 19);
  public static final Feature SECRET_TREES =
      new Feature("a large secret or one of several files", 20);
  public static final Feature AUTH_COOKIES = new Feature("the route option auth-cookie", 21);
  public static final Feature BUILT_TAGS = new Feature("a temporary name of an image", 22);
  public static final Feature ORDERED_DEPLOYS = new Feature("an ordered deployment", 23);
  public static final Feature TASK_PROBES = new Feature("the ports and memory of a task", 24);
  public static final Feature SLOT_HOSTNAMES = new Feature("the host name of a slot", 25);
  public static final Feature CLIENT_ADDRESSES = new Feature("the address of clients", 26);
  public static final Feature NODE_DEVICES = new Feature("a node's list of devices", 27);
  public static final Feature SHARED_NETWORKS = new Feature("network_mode: service:NAME", 28);
  public static final Feature DIVERGED_DATA = new Feature("a diverged copy of a volume", 29);
  public static final Feature BACKUP_CHECKS = new Feature("verifying backups", 30);
  public static final Feature PROJECT_BACKUPS = new Feature("the backups of a project", 31);
  public static final Feature STATE_BACKUPS =
      new Feature("a backup of the swarm in a repository", 32);
  public static final Feature COMMAND_CHANGES = new Feature("keeping changes by command", 33);
  public static final Feature PROJECT_VARIABLES = new Feature("a variable of a project", 34);
  public static final Feature COPY_IMAGES = new Feature("images for a copy of volumes", 35);
  public static final Feature STACK_ORIGINS = new Feature("the origin of a stack", 36);
  public static final Feature RUN_INPUT = new Feature("input for `run`", 37);
  public static final Feature RESTORED_DIRECTORIES = new Feature("restoring a host directory", 38);
  public static final Feature USERS = new Feature("a user", 39);
  public static final Feature OOM_KILLS = new Feature("a task's kills for lack of memory", 40);
  public static final Feature STORED_HOSTS = new Feature("the list of hosts", 41);
  public static final Feature STATS = new Feature("recorded numbers", 42);
  public static final Feature SAVED_LOGS = new Feature("the logs of removed tasks", 43);

  // These were released together in 0.5.0.
  public static final Feature CONFINED_AUTH = new Feature("a deployer's auth server", 44);
  public static final Feature HOST_VOLUMES = new Feature("the report of a host's volume", 44);
  public static final Feature IMAGE_SCOPES = new Feature("a pull for a deployer", 44);
  public static final Feature CANARIES = new Feature("a canary", 44);
  public static final Feature DEPLOYMENTS = new Feature("the verdict of a deployment", 44);
  public static final Feature UNHEALTHY_TASKS = new Feature("an unhealthy task that runs on", 44);
  public static final Feature OWN_ADDRESSES = new Feature("a task with its service's address", 44);
  public static final Feature ORDERED_STOPS = new Feature("an ordered stop", 44);
  public static final Feature KEPT_IMAGES = new Feature("the images of removed services", 44);
  public static final Feature CONTAINER_NAMES = new Feature("the name of a container", 44);
  public static final Feature CREATED_SERVICES = new Feature("`compose create`", 44);
  public static final Feature LOCAL_ATTACHMENT = new Feature("a project's attachable network", 44);
  public static final Feature DELETED_VOLUMES = new Feature("the report of a deleted volume", 44);
  public static final Feature IN_PLACE = new Feature("a project that runs in place", 44);
  public static final Feature MAINTENANCE = new Feature("maintenance", 44);
  public static final Feature HOST_DATA = new Feature("the host directories of a stack", 44);
  public static final Feature NODE_VERSIONS = new Feature("a node's version of skep", 44);
  public static final Feature TIME_LIMITS = new Feature("a job's time limit", 44);
  public static final Feature CLAIMED_NAMES = new Feature("the name that a client claims", 44);

  // These were released together in 0.6.0.
  public static final Feature NESTED_RESTORES = new Feature("restoring nested directories", 45);
  public static final Feature GUARDED_BINDS = new Feature("`create_host_path: false`", 45);
  public static final Feature STOP_TIMEOUTS = new Feature("a stop with its own timeout", 45);
  public static final Feature NODE_RESOURCES = new Feature("a node's exhausted resources", 45);
  public static final Feature DEPLOYMENT_REQUESTS = new Feature("a deployment's request", 45);
  public static final Feature ADDRESS_FAMILIES = new Feature("a port on one address family", 45);
  public static final Feature FIXED_ADDRESSES = new Feature("a fixed address", 45);
  public static final Feature LOCAL_NETWORKS = new Feature("a network of a node's Engine", 45);
  public static final Feature HOST_IDS = new Feature("the id of a node's host", 45);
  public static final Feature HOST_IMAGES = new Feature("an image of the host", 45);
  public static final Feature HELD_IMAGES = new Feature("a pushed image without a name", 45);
  public static final Feature TRIALS = new Feature("the trial of a version", 45);
  public static final Feature REMOVED_RUNS = new Feature("removing a job at its end", 45);
  public static final Feature WAVES = new Feature("starting replicas together", 45);
  public static final Feature CLOSED_VOLUMES = new Feature("comparing a closed volume", 45);
  public static final Feature STOPPED_CONTAINERS = new Feature("a stopped container", 45);
  public static final Feature HOOKS = new Feature("`post_start` or `pre_stop`", 45);
  public static final Feature FILE_BACKUPS = new Feature("a backup of a single file", 45);
  public static final Feature REPLACED_VOLUMES = new Feature("a volume that was replaced", 45);
  public static final Feature COMMIT_SUBJECTS = new Feature("the subject of a commit", 45);
  public static final Feature RELEASE_ENTRIES = new Feature("the start of a past release", 45);

  // These were released together in 0.7.0.
  public static final Feature RELEASE_EVIDENCE = new Feature("the evidence of a release", 46);
  public static final Feature BAD_RELEASES = new Feature("a release that turned out bad", 46);
  public static final Feature SILENT_ENGINES = new Feature("an Engine that does not respond", 46);
  public static final Feature FREED_PORTS = new Feature("freeing a stopped service's port", 46);
  public static final Feature BOUND_PORTS = new Feature("a port on one address of the host", 46);
  public static final Feature NODE_SUBNETS = new Feature("the subnets that a node has", 46);
  public static final Feature HOST_COPIES = new Feature("a copy of a node's host", 46);
  public static final Feature LOCAL_RESTARTS = new Feature("a restart without a leader", 46);
  public static final Feature REPLACED_IMAGES = new Feature("the image of an updater", 46);
  public static final Feature LOGIN_CHECKS = new Feature("a refused registry login", 46);
  public static final Feature REBOOTS = new Feature("a node that is being rebooted", 46);

  // These were released together in 0.8.0.
  public static final Feature OUTDATED_MANAGERS = new Feature("an outdated manager", 47);
  public static final Feature DOWN_URLS = new Feature("a URL that is down", 47);
  public static final Feature BOOT_IDS = new Feature("a node's boot id and health checks", 47);
  public static final Feature CLUSTERS = new Feature("the label " + ClusterInfo.LABEL, 47);

  // These were released together in 0.9.0.
  public static final Feature BROKEN_LINKS = new Feature("a node that another manager reaches", 48);
  public static final Feature KEPT_WRITES = new Feature("writes that a recovery left behind", 48);
  public static final Feature VOLUME_ROUNDS = new Feature("the rounds of a volume's copies", 48);
  public static final Feature CLUSTER_RELEASES = new Feature("the release of a cluster", 48);
  public static final Feature MEMBER_ADDRESSES = new Feature("a member's own address", 48);
  public static final Feature RESPONSE_OPTIONS =
      new Feature("a route with compress, hsts, header or access-log", 48);

  // The changes of the next release all have level 49.
  public static final Feature MISSING_FILES = new Feature("a file of another version", 49);
  public static final Feature KILLED_TASKS = new Feature("a task that had to be killed", 49);
  public static final Feature URL_STATUSES = new Feature("the check of a URL's path or status", 49);
  public static final Feature CRASHES = new Feature("judging a release by its crashes", 49);
  public static final Feature DATABASE_PORTS = new Feature("a database's closed port", 49);
  public static final Feature STACK_BUILDS = new Feature("a stack's own name for a build", 49);
  public static final Feature COPY_TIMES = new Feature("the time of a kept copy's data", 49);
  public static final Feature BACKUP_METHODS = new Feature("a live backup or a load command", 49);
  public static final Feature RESTIC_RUNS = new Feature("running restic by hand", 49);
  public static final Feature PROJECT_VALUES = new Feature("a project's restored values", 49);
  public static final Feature WITHHELD_TASKS = new Feature("a task that does not listen yet", 49);
  public static final Feature PATH_PROBES = new Feature("probing the paths between nodes", 49);
  public static final Feature NODE_BUILDS = new Feature("building on a node", 49);

  /// The feature level of this release. Each release raises it by one.
  public static final int LEVEL = 50;

  /// The level of the previous release, which is the oldest that can share a swarm with this one.
  public static final int OLDEST_LEVEL = 49;

  /// What an object with both features needs: the one with the higher level, or this one on a tie.
  public Feature and(Feature other) {
    return other.level > level ? other : this;
  }
}
