/// The file step of `skep up`: turns bind mounts into shipped trees and volumes with a home.
@NullMarked
package skep.project.files;

import org.jspecify.annotations.NullMarked;
