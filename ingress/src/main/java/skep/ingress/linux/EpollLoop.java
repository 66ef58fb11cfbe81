package skep.ingress.linux;

import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.linux.EpollLoop.ReadyHandler;

/// An event loop: one thread that waits for file descriptors and moves their data. Everything that
/// a loop watches belongs to its thread; other threads use only {@link #execute}. Without work it
/// uses no CPU, because it blocks without a timeout unless there is a deadline.
final class EpollLoop {
  /// Size of {@link #buffer}: the largest possible datagram.
  static final int BUFFER_BYTES = 64 * 1024;

  private static final System.Logger LOG = System.getLogger(EpollLoop.class.getName());
  private static final int MAX_EVENTS = 256;
  private static final long IDLE_NANOS = 1_000_000_000;
  private static final long AGE_NANOS = 30_000_000_000L;
  private static final long EVICTION_LOG_NANOS = 60_000_000_000L;
  private static final int CLOSE_TIMEOUT_MILLIS = 5000;

  private final Syscalls sys = new Syscalls();
  private final FileBudget budget;
  private final MemoryBudget memory;
  private final Consumer<Throwable> onBug;
  private final PipePool pipes;
  private final Attempts attempts;
  private final TaskDialer dialer;
  private final HeldClients held;
  private final DeadTaskCheck deadTaskCheck = new DeadTaskCheck(this);
  private final MemorySegment events = sys.allocate((long) MAX_EVENTS * Libc.EPOLL_EVENT_BYTES);
  private final MemorySegment buffer = sys.allocate(BUFFER_BYTES);
  private final ByteBuffer bytes = buffer.asByteBuffer();
  private final ByteBuffer eventBytes = events.asByteBuffer().order(ByteOrder.nativeOrder());
  private final Datagrams datagrams = new Datagrams(sys, buffer);
  private final int epoll;
  private final int wake;
  private final Thread thread;

  private final ConcurrentLinkedQueue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isWoken = new AtomicBoolean();
  private final Syscalls waker = new Syscalls();
  private volatile boolean isClosing;
  private volatile int load;

  private final Slots slots = new Slots();
  private final ArrayDeque<Runnable> again = new ArrayDeque<>();
  private final ArrayDeque<ReadyHandler> atEnd = new ArrayDeque<>();
  private final PriorityQueue<Timed> timers =
      new PriorityQueue<>(Comparator.comparingLong(Timed::atNanos));
  private final LongSupplier clock;
  private long nowNanos;
  private long evictionLoggedNanos;
  private boolean isTrimming;
  private boolean isAgeing;

  private record Timed(long atNanos, Runnable task) {}

  /// @param memoryBytes its share of the memory for connections
  EpollLoop(
      int number,
      FileBudget budget,
      HoldLimit holdLimit,
      long memoryBytes,
      DataPathSettings settings) {
    this.clock = settings.nanoClock();
    this.nowNanos = clock.getAsLong();
    this.evictionLoggedNanos = nowNanos - EVICTION_LOG_NANOS;
    this.budget = budget;
    this.memory = new MemoryBudget(memoryBytes, this::nowNanos);
    this.onBug = settings.onBug();
    this.pipes = new PipePool(sys, budget);
    this.attempts = new Attempts(settings.connectTimeout().toNanos(), clock);
    this.dialer = new TaskDialer(this);
    this.held = new HeldClients(this, holdLimit);
    this.epoll = opened(sys.epollCreate());
    this.wake = opened(sys.eventFd());
    sys.epollControl(epoll, Libc.EPOLL_CTL_ADD, wake, Libc.EPOLLIN, slots.add(new Waking()));
    this.thread =
        Thread.ofPlatform().name("ingress-" + number).daemon(true).unstarted(this::runUntilClosed);
  }

  void start() {
    thread.start();
  }

  Syscalls sys() {
    return sys;
  }

  FileBudget budget() {
    return budget;
  }

  MemoryBudget memory() {
    return memory;
  }

  PipePool pipes() {
    return pipes;
  }

  Attempts attempts() {
    return attempts;
  }

  TaskDialer dialer() {
    return dialer;
  }

  HeldClients held() {
    return held;
  }

  DeadTaskCheck deadTaskCheck() {
    return deadTaskCheck;
  }

  List<ReadyHandler> handlers() {
    return slots.everyone();
  }

  /// Scratch buffer, valid during one call.
  MemorySegment buffer() {
    return buffer;
  }

  /// The memory of {@link #buffer}, for copies: a segment's checks cost more than a short copy.
  ByteBuffer bytes() {
    return bytes;
  }

  Datagrams datagrams() {
    return datagrams;
  }

  /// Time at the beginning of the current batch of events.
  long nowNanos() {
    return nowNanos;
  }

  /// Number of its connections. Any thread may read it.
  int load() {
    return load;
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // the loop's thread alone writes it
  void addLoad(int connections) {
    load += connections;
    if (load == 0 && !isTrimming) {
      isTrimming = true;
      schedule(IDLE_NANOS, this::trim);
    }
    ageLater();
  }

  /// Calls `newcomer` when `fd` is ready.
  ///
  /// @return a ticket for {@link #forget}, or an error number
  long watch(int fd, int interest, ReadyHandler newcomer) {
    long ticket = slots.add(newcomer);
    int failure = sys.epollControl(epoll, Libc.EPOLL_CTL_ADD, fd, interest, ticket);
    if (failure < 0) {
      slots.remove(ticket);
      return failure;
    }
    return ticket;
  }

  /// Watches for more events than before.
  void widen(int fd, int interest, long ticket) {
    sys.epollControl(epoll, Libc.EPOLL_CTL_MOD, fd, interest, ticket);
  }

  /// Gives the descriptor to another handler.
  void handOver(long ticket, ReadyHandler successor) {
    slots.replace(ticket, successor);
  }

  /// For a descriptor that is about to be closed, which removes it from epoll.
  void forget(long ticket) {
    slots.remove(ticket);
  }

  /// For a descriptor that stays open.
  void unwatch(int fd, long ticket) {
    slots.remove(ticket);
    sys.epollControl(epoll, Libc.EPOLL_CTL_DEL, fd, 0, 0);
  }

  /// Runs `task` after all other ready descriptors were handled.
  void again(Runnable task) {
    again.addLast(task);
  }

  /// Calls `handler` without events, before the loop waits again or ends.
  void atEndOfTurn(ReadyHandler handler) {
    atEnd.addLast(handler);
  }

  void schedule(long delayNanos, Runnable task) {
    timers.add(new Timed(clock.getAsLong() + delayNanos, task));
  }

  /// Runs `task` in the loop's next turn without waking it: many tasks need only one wake-up, by an
  /// {@link #execute} after them. Any thread may call it.
  void enqueue(Runnable task) {
    tasks.add(task);
  }

  /// Runs `task` on the loop's thread, in the order of the calls. Any thread may call it.
  void execute(Runnable task) {
    tasks.add(task);
    if (isWoken.compareAndSet(false, true)) {
      synchronized (waker) {
        if (!isClosing) {
          waker.signal(wake);
        }
      }
    }
  }

  /// Closes everything and waits for the thread to end. Any thread except the loop's may call it.
  void close() {
    synchronized (waker) {
      if (!isClosing) {
        isClosing = true;
        waker.signal(wake);
      }
    }
    try {
      thread.join(CLOSE_TIMEOUT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    synchronized (waker) {
      waker.close();
    }
  }

  private void runUntilClosed() {
    while (!isClosing) {
      turn();
    }
    tasks.forEach(this::guarded);
    slots.everyone().forEach(ReadyHandler::cut);
    pipes.clear();
    sys.close(wake);
    sys.close(epoll);
    sys.close();
  }

  private void turn() {
    int timeout = again.isEmpty() && tasks.isEmpty() ? millisToDeadline() : 0;
    int ready = sys.await(epoll, events.address(), MAX_EVENTS, timeout);
    nowNanos = clock.getAsLong();
    for (int i = 0; i < ready; i++) {
      int at = i * Libc.EPOLL_EVENT_BYTES;
      var watched = slots.at(eventBytes.getLong(at + Libc.EPOLL_DATA_OFFSET));
      if (watched != null) {
        dispatch(watched, eventBytes.getInt(at));
        runTasksIfTight();
      }
    }
    attempts.expire(nowNanos);
    runTimers();
    for (int count = again.size(); count > 0; count--) {
      guarded(again.removeFirst());
      runTasksIfTight();
    }
    runTasks();
    for (var handler = atEnd.poll(); handler != null; handler = atEnd.poll()) {
      dispatch(handler, 0);
    }
  }

  private void runTasks() {
    for (var task = tasks.poll(); task != null; task = tasks.poll()) {
      guarded(task);
    }
  }

  /// A queued verdict of {@link AccessChecks} holds its request's head even after an eviction, so
  /// running the queue early frees memory.
  private void runTasksIfTight() {
    if (memory.isTight()) {
      runTasks();
    }
  }

  private void dispatch(ReadyHandler watched, int bits) {
    try {
      watched.ready(bits);
    } catch (RuntimeException | Error bug) {
      // Only this connection is affected.
      LOG.log(Level.ERROR, "bug on a connection", bug);
      watched.cut();
    }
    enforceMemoryBudget();
  }

  private void guarded(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error bug) {
      onBug.accept(bug);
    }
    enforceMemoryBudget();
  }

  /// Runs between handlers, so that none finds its connection closed in the middle of a step.
  private void enforceMemoryBudget() {
    if (!memory.isExceeded()) {
      return;
    }
    if (nowNanos - evictionLoggedNanos >= EVICTION_LOG_NANOS) {
      evictionLoggedNanos = nowNanos;
      LOG.log(
          Level.WARNING,
          "the memory for connections is used up, closing the slowest ones;"
              + " unless this is a flood, raise SKEP_PROXY_HEAP");
    }
    try {
      while (memory.isExceeded()) {
        memory.evictSlowest();
      }
    } catch (RuntimeException | Error bug) {
      onBug.accept(bug);
    }
  }

  private void runTimers() {
    while (!timers.isEmpty() && timers.peek().atNanos() - nowNanos <= 0) {
      guarded(timers.remove().task());
    }
  }

  private int millisToDeadline() {
    long deadline = attempts.deadlineNanos();
    if (!timers.isEmpty()) {
      deadline = Math.min(deadline, timers.peek().atNanos());
    }
    if (deadline == Attempts.NEVER) {
      return -1;
    }
    // Rounded up, because waking too early would only mean waiting again.
    return Math.clamp((deadline - clock.getAsLong()) / 1_000_000 + 1, 0, 60_000);
  }

  /// Pipes are kept for the next connections, but not for long when there are none.
  private void trim() {
    isTrimming = false;
    if (load == 0) {
      pipes.clear();
    }
  }

  private void ageLater() {
    if (!isAgeing && load > 0) {
      isAgeing = true;
      schedule(AGE_NANOS, this::age);
    }
  }

  private void age() {
    isAgeing = false;
    slots.everyone().forEach(ReadyHandler::age);
    ageLater();
  }

  private static int opened(int fd) {
    if (fd < 0) {
      throw new IllegalStateException("epoll cannot be used, error " + -fd);
    }
    return fd;
  }

  /// Wakes the loop when another thread has added tasks.
  private final class Waking implements ReadyHandler {
    @Override
    public void ready(int bits) {
      sys.drain(wake);
      isWoken.set(false);
    }

    @Override
    public void cut() {}
  }

  /// Handler of one file descriptor in an {@link EpollLoop}. Called only on the loop's thread.
  interface ReadyHandler {
    /// @param events of epoll, as bits
    void ready(int events);

    /// Called when the descriptor has been watched for a while.
    default void age() {}

    /// Returns the task and the socket if this handler is a TCP connection to a task.
    default Optional<DeadTaskCheck.TaskConnection> toTask() {
      return Optional.empty();
    }

    /// The loop ends: closes everything that the handler holds.
    void cut();
  }

  /// Handlers by file descriptor. Epoll events contain a slot's number and generation, so an event
  /// of a descriptor that was closed in the same batch does not reach the slot's next user.
  static final class Slots {
    private @Nullable ReadyHandler[] watched = new @Nullable ReadyHandler[64];
    private int[] generations = new int[64];
    private int[] free = new int[64];
    private int freeCount;
    private int used;

    /// A ticket for `newcomer`, to be stored in epoll.
    long add(ReadyHandler newcomer) {
      if (freeCount == 0 && used == watched.length) {
        watched = Arrays.copyOf(watched, 2 * used);
        generations = Arrays.copyOf(generations, 2 * used);
      }
      int slot = freeCount > 0 ? free[--freeCount] : used++;
      watched[slot] = newcomer;
      return (long) generations[slot] << 32 | slot;
    }

    /// Null if the ticket is no longer valid.
    @Nullable ReadyHandler at(long ticket) {
      int slot = (int) ticket;
      return generations[slot] == (int) (ticket >>> 32) ? watched[slot] : null;
    }

    void replace(long ticket, ReadyHandler successor) {
      watched[(int) ticket] = successor;
    }

    void remove(long ticket) {
      int slot = (int) ticket;
      watched[slot] = null;
      generations[slot]++;
      if (freeCount == free.length) {
        free = Arrays.copyOf(free, 2 * freeCount);
      }
      free[freeCount++] = slot;
    }

    List<ReadyHandler> everyone() {
      var everyone = new ArrayList<ReadyHandler>();
      for (var each : watched) {
        if (each != null) {
          everyone.add(each);
        }
      }
      return everyone;
    }
  }
}
