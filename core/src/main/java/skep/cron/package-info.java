/// Cron lines and the times that they mean. Pure; knows nothing of jobs.
@NullMarked
package skep.cron;

import org.jspecify.annotations.NullMarked;
