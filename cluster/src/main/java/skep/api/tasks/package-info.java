/// Routes and handlers of tasks, and of commands in their containers.
@NullMarked
package skep.api.tasks;

import org.jspecify.annotations.NullMarked;
