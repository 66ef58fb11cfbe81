/// The file step of `skep up`: turns bind mounts into shipped trees and volumes with a home.
@NullMarked
package skep.shell.files;

import org.jspecify.annotations.NullMarked;
