/// The data path for systems other than Linux: blocking sockets on virtual threads.
///
/// What belongs here: the JDK's sockets and the threads that use them. What does not: choosing
/// tasks (ingress). Only the composition root imports it. It needs about a third more CPU per byte
/// than the one for Linux, and behaves the same: one contract test runs on both.
@NullMarked
package skep.ingress.portable;

import org.jspecify.annotations.NullMarked;
