/// The {@link skep.cluster.engine.Engine} for Docker, over docker-java.
///
/// What belongs here: turning a task into a container, and interpreting Docker's responses. What
/// does not: deciding what to do (agent). Only the composition root imports it; docker-java is used
/// nowhere else.
@NullMarked
package skep.cluster.engine.docker;

import org.jspecify.annotations.NullMarked;
