/// Routes and handlers of tasks, and of commands in their containers.
@NullMarked
package skep.cluster.api.tasks;

import org.jspecify.annotations.NullMarked;
