# The disks of a host, sourced by `lab`: ext4 images that only the host's own namespace mounts, so
# that a power cut can drop what has not been synced.
# shellcheck shell=bash disable=SC2154

create_disks() { # HOST SIZE_OF_SMALL_DISK
  # A sparse file: it takes only the space that the host writes.
  truncate -s 32G "$dir/$1/disk.img"
  mkfs.ext4 -q -m 0 -E lazy_itable_init=1,lazy_journal_init=1 "$dir/$1/disk.img"
  if [[ -n $2 ]]; then
    truncate -s "$2" "$dir/$1/skep.img"
    mkfs.ext4 -q -m 0 "$dir/$1/skep.img"
  fi
}

loop_device_of() { losetup --noheadings --output NAME --associated "$1"; } # IMAGE

# While a loop device is left, a new mount would get the old file system, which was shut down.
disks_are_free() { # HOST
  [[ -z $(loop_device_of "$dir/$1/disk.img")$(loop_device_of "$dir/$1/skep.img") ]]
}

# Stops the host's file systems without writing their journals or data (EXT4_IOC_SHUTDOWN with
# EXT4_GOING_FLAGS_NOLOGFLUSH). The ioctl would stop any file system, also the machine's, so it goes
# only to an open directory that is on the loop device of the host's image.
shut_down_disks() { # HOST PID_OF_ITS_INIT
  local root=/proc/$2/root disks
  disks=("$root/var/lib/docker" "$(loop_device_of "$dir/$1/disk.img")")
  [[ ! -e $dir/$1/skep.img ]] || disks+=("$root/var/lib/skep" "$(loop_device_of "$dir/$1/skep.img")")
  perl -e '
    my @open;
    while (my ($path, $device) = splice @ARGV, 0, 2) {
      open my $directory, "<", $path or die "lab: $path: $!\n";
      -b $device && (stat $device)[6] == (stat $directory)[0]
        or die "lab: $path is not on the disk image of its host\n";
      push @open, $directory;
    }
    for my $directory (@open) {
      ioctl $directory, 0x8004587d, my $flags = pack "L", 2 or die "lab: shutdown ioctl: $!\n";
    }' "${disks[@]}"
}

# A provider's snapshot. A running host is not stopped: its file systems are frozen for the copy.
save_disks() { # HOST
  known_host "${1:-}"
  lock
  local mounts=() mount failed=0
  if is_up "$1"; then
    mounts=(/var/lib/docker)
    [[ ! -e $dir/$1/skep.img ]] || mounts+=(/var/lib/skep)
  fi
  rm -rf "$dir/$1/saved"
  mkdir "$dir/$1/saved"
  for mount in "${mounts[@]}"; do in_host "$1" fsfreeze -f "$mount" || failed=1; done
  cp --sparse=always "$dir/$1"/*.img "$dir/$1/saved" || failed=1
  for mount in "${mounts[@]}"; do in_host "$1" fsfreeze -u "$mount" || failed=1; done
  if ((failed)); then
    rm -rf "$dir/$1/saved"
    die "could not save the disks of $1"
  fi
}

restore_disks() { # HOST
  known_host "${1:-}"
  lock
  [[ -e $dir/$1/saved/disk.img ]] || die "$1 has no saved disk; run: lab save $1"
  power_off "$1"
  wait_for 20 disks_are_free "$1" || die "a process still has a file of $1 open"
  cp --sparse=always --remove-destination "$dir/$1/saved"/*.img "$dir/$1"
}
