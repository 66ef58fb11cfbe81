/// The pure decisions of the dispatcher: whether a connecting host is the real node or a clone of
/// its disk, what to do on meeting a manager from before or after a recovery, and the form in which
/// a node receives a task.
///
/// That form combines decisions of other packages. Those decisions and the sessions with the agents
/// do not belong here.
@NullMarked
package skep.core.dispatch;

import org.jspecify.annotations.NullMarked;
