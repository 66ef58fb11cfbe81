package skep.ingress.libc;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/// Calls of the C library's system calls, for one thread at a time. Each returns the function's
/// result or, like the kernel itself, a negative error number.
///
/// All functions are called with one signature: six `long` arguments and an `int` result. On 64-bit
/// Linux, numbers and pointers use the same registers, a function ignores the registers that it
/// does not need, and no call moves more than 2 GB. The JVM generates code for each signature,
/// which takes time and memory.
@SuppressWarnings("restricted") // native access is what this class is for; the launchers grant it
public final class NativeCalls implements AutoCloseable {
  private static final Linker LINKER = Linker.nativeLinker();
  private static final MemoryLayout STATE = Linker.Option.captureStateLayout();
  private static final long ERRNO =
      STATE.byteOffset(MemoryLayout.PathElement.groupElement("errno"));
  private static final MethodHandle CALL =
      LINKER.downcallHandle(
          FunctionDescriptor.of(
              JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
          Linker.Option.captureCallState("errno"));

  private final Arena arena = Arena.ofShared();

  /// Without the arena's scope, which each call would have to lock and unlock.
  private final MemorySegment state = arena.allocate(STATE).reinterpret(Arena.global(), null);

  private boolean isClosed;

  /// The address of a function of the C library.
  public static MemorySegment function(String name) {
    return MemorySegment.ofAddress(LINKER.defaultLookup().findOrThrow(name).address());
  }

  /// Native memory that is freed with this object.
  public Arena arena() {
    return arena;
  }

  public int call(MemorySegment function, long a) {
    return call(function, a, 0, 0, 0, 0, 0);
  }

  public int call(MemorySegment function, long a, long b) {
    return call(function, a, b, 0, 0, 0, 0);
  }

  public int call(MemorySegment function, long a, long b, long c) {
    return call(function, a, b, c, 0, 0, 0);
  }

  public int call(MemorySegment function, long a, long b, long c, long d) {
    return call(function, a, b, c, d, 0, 0);
  }

  public int call(MemorySegment function, long a, long b, long c, long d, long e) {
    return call(function, a, b, c, d, e, 0);
  }

  public int call(MemorySegment function, long a, long b, long c, long d, long e, long f) {
    if (isClosed) {
      throw new IllegalStateException("a system call after its memory was freed");
    }
    try {
      int result = (int) CALL.invokeExact(function, state, a, b, c, d, e, f);
      return result == -1 ? -state.get(JAVA_INT, ERRNO) : result;
    } catch (Throwable bug) { // method handles declare it
      throw new AssertionError("a system call threw", bug);
    }
  }

  @Override
  public void close() {
    isClosed = true;
    arena.close();
  }
}
