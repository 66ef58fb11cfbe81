/// Cron lines and the times that they mean. Pure; knows nothing of jobs.
@NullMarked
package skep.core.cron;

import org.jspecify.annotations.NullMarked;
