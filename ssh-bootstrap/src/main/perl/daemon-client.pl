# usage: perl daemon-client.pl SOCKET JAR CONTEXT CONTEXT_FILE WORD...
#
# The launcher's HTTP client. It asks a daemon to run the command WORD..., prints the command's
# output and exits with its code. For the local daemon, CONTEXT and CONTEXT_FILE are empty. For a
# context, SOCKET is the directory with the sockets of the kept logins. The other end of the
# protocol is in LauncherLine.java and CommandFrames.java.
#
# The build inserts this code into launch.sh between single quotes, so write \x27 for that character.
# It leaves out the lines that are comments, and the pragmas: on Linux the client loads no module,
# because that takes as long as all the rest.
use strict;
use warnings;

# With these exit codes, the launcher starts a JVM for the command.
my $DECLINED = 99;
my $TAB_TIMED_OUT = 98;

sub main {
  my ($path, $jar, $context, $context_file, @words) = @_;
  splice @words, 0, 2 if $words[0] eq "--context";
  my $is_remote = $context_file ne "";
  $SIG{PIPE} = "IGNORE";
  $SIG{ALRM} = sub { exit $DECLINED };
  alarm 2;
  $path = kept_login($path, $context_file) if $is_remote;
  my $daemon = connect_to($path) or return $DECLINED;
  my $program = $is_remote ? content_identity($jar) : file_identity($jar);
  return $DECLINED unless $program;
  my @settings = ("program=$program", $is_remote ? "context=$context" : ());
  push @settings, "project=" . project_name(), terminal_settings();
  syswrite $daemon, request(\@settings, \@words);
  # A Tab does not wait for a slow link.
  if ($is_remote && $words[0] eq "__complete") {
    return $TAB_TIMED_OUT unless responds_within($daemon, $ENV{SKEP_COMPLETION_MS} || 380);
  }
  return is_accepted($daemon) ? print_frames($daemon, $path) : $DECLINED;
}

# Returns the socket of a context's login. KeptConnection.java names it after the inode and time of
# the context's file.
sub kept_login {
  my ($directory, $context_file) = @_;
  return "$directory/" . join("-", (stat $context_file)[1, 9]) . ".sock";
}

# Returns a connection to a unix socket, or nothing. The BSDs and macOS have another layout of
# socket addresses than Linux.
sub connect_to {
  my ($path) = @_;
  my ($AF_UNIX, $SOCK_STREAM, $is_linux) = (1, 1, $^O eq "linux");
  return if length $path >= ($is_linux ? 108 : 104);
  my $address = $is_linux
    ? pack("Sa108", $AF_UNIX, $path)
    : eval { require Socket; Socket::pack_sockaddr_un($path) };
  socket(my $connection, $AF_UNIX, $SOCK_STREAM, 0) or return;
  return connect($connection, $address) ? $connection : ();
}

# Identifies the jar to a daemon on this host, by inode, size and time. ProgramIdentity.java
# computes the same.
sub file_identity {
  my ($jar) = @_;
  return join "-", (stat $jar)[1, 7, 9];
}

# Identifies the jar to a daemon on another host, by the zip file's central directory, which has
# the checksums of all entries. Returns nothing if the jar cannot be read.
sub content_identity {
  my ($jar) = @_;
  my ($END_BYTES, $SEEK_END) = (22, 2);
  open(my $file, "<", $jar) or return;
  seek($file, -$END_BYTES, $SEEK_END) and read($file, my $end, $END_BYTES) or return;
  my $length = unpack "x12V", $end;
  seek($file, -$END_BYTES - $length, $SEEK_END) and read($file, my $entries, $length) or return;
  return "zip-$length-" . unpack("%32N*", $entries);
}

# Returns the settings that decide how the daemon formats its output, each as NAME=VALUE.
sub terminal_settings {
  my %values = map { $_ => $ENV{$_} }
    qw(COLUMNS LINES TERM SKEP_PAGER PAGER NO_COLOR COLORFGBG LANG LC_ALL LC_CTYPE TZ SKEP_REQUIRE_QUORUM);
  if (-t STDOUT) {
    $values{terminal} = 1;
    my $TIOCGWINSZ = $^O eq "linux" ? 0x5413 : 0x40087468;
    ioctl STDOUT, $TIOCGWINSZ, my $size = "\0" x 8;
    if ($values{TERM} && ($values{COLUMNS} // "") !~ /^\d+$/) {
      @values{"LINES", "COLUMNS"} = unpack "SS", $size;
    }
  }
  return map "$_=$values{$_}", grep defined $values{$_}, sort keys %values;
}

# Returns the name of the working directory's Compose project, which gives short names their
# meaning, or "" if there is no project. Returns "?" if only a full reading of the files can tell.
# The daemon then declines a command that needs the name.
sub project_name {
  my $overrides = qr/COMPOSE_(PROJECT_NAME|FILE|ENV_FILES)/;
  return "?" if grep(/^$overrides/, keys %ENV) || file_text(".env") =~ $overrides;
  my ($relative, $absolute, @files) = find_compose_files();
  return "" unless @files;
  return "?" if @files > 1 || has_symlink($ENV{PWD}) || file_text("$relative/.env") =~ $overrides;
  push @files, map { ("$relative/$_.override.yaml", "$relative/$_.override.yml") }
    "compose", "docker-compose";
  return name_in_yaml(join("\n", map file_text($_), @files), $absolute);
}

# Searches the working directory and then its parents. Returns the relative and the absolute path
# of the first directory with Compose files, followed by these files.
sub find_compose_files {
  my ($relative, $absolute) = (".", $ENV{PWD});
  while (1) {
    my @files = grep -e, map "$relative/$_",
      qw(compose.yaml compose.yml docker-compose.yml docker-compose.yaml);
    return ($relative, $absolute, @files) if @files;
    return if join(":", (stat $relative)[0, 1]) eq join(":", (stat "$relative/..")[0, 1]);
    $relative .= "/..";
    $absolute =~ s{/[^/]*\z}{};
  }
}

# Returns the value of a single plain `name:` line, or without such a line the directory's name.
# Returns "?" for anything that takes a YAML parser or Compose's normalization of names.
sub name_in_yaml {
  my ($yaml, $directory) = @_;
  my @keys = $yaml =~ /^["\x27]?name\b/mg;
  my @names = $yaml =~ /^name: +([a-z][a-z0-9_-]*) *$/mg;
  return "?" if @names > 1 || @names != @keys || $yaml =~ /^<</m || $yaml !~ /^services:/m;
  return $names[0] // ($directory =~ m{/([a-z0-9][a-z0-9_-]*)\z} ? $1 : "?");
}

# Tells whether any part of an absolute path is a symbolic link.
sub has_symlink {
  my ($path) = @_;
  for (; $path =~ m{/}; $path =~ s{/[^/]*\z}{}) {
    return 1 if -l $path;
  }
  return 0;
}

# Returns the content of a regular file, or "" if there is none.
sub file_text {
  my ($path) = @_;
  -f $path and open(my $file, "<", $path) or return "";
  local $/;
  return <$file> // "";
}

# Returns the HTTP request. Its body has the settings, an empty entry and the command's words, and
# a NUL ends each entry.
sub request {
  my ($settings, $words) = @_;
  my $body = join "", map "$_\0", @$settings, "", @$words;
  my $length = length $body;
  return "POST /skep/line HTTP/1.0\r\nHost: skep\r\nContent-Length: $length\r\n\r\n$body";
}

# Waits until the response begins, and tells whether it did so in time.
sub responds_within {
  my ($daemon, $milliseconds) = @_;
  vec(my $handles = "", fileno $daemon, 1) = 1;
  return scalar select $handles, undef, undef, $milliseconds / 1000;
}

# Reads the response's header, and tells whether its status is 200.
sub is_accepted {
  my ($daemon) = @_;
  local $/ = "\r\n\r\n";
  return scalar((<$daemon> // "") =~ /^HTTP\S+ 200 /);
}

# Returns the kind and the content of the next frame, or nothing if the connection has ended.
sub read_frame {
  my ($daemon) = @_;
  (read($daemon, my $head, 5) // 0) == 5 or return;
  my ($kind, $length) = unpack "CN", $head;
  (read($daemon, my $content, $length) // 0) == $length or return;
  return ($kind, $content);
}

# Prints the command's output, and returns its exit code. A daemon that is alive sends a frame
# every few seconds, if only an empty one.
sub print_frames {
  my ($daemon, $path) = @_;
  my ($ERROR_FRAME, $EXIT_FRAME, $DECLINE_FRAME, $EPIPE) = (2, 3, 4, 32);
  $SIG{ALRM} = sub { exit report_loss($path) };
  $| = 1;
  while (1) {
    alarm 15;
    my ($kind, $content) = read_frame($daemon) or return report_loss($path);
    # Whoever reads the output may take any time.
    alarm 0;
    return ord $content if $kind == $EXIT_FRAME;
    return $DECLINED if $kind == $DECLINE_FRAME;
    next if $content eq "" or print { $kind == $ERROR_FRAME ? *STDERR : *STDOUT } $content;
    # A reader that has closed its pipe, such as `head`, has all that it wants.
    return 0 if $! == $EPIPE;
    print STDERR "error: cannot write to standard output: $!\n";
    return 1;
  }
}

# Reports that the daemon has ended or is silent, and returns the exit code for that.
sub report_loss {
  my ($path) = @_;
  print STDERR "error: lost the skep daemon at $path\n";
  return 7;
}

# Tests load this file with `require`, and call single functions.
exit main(@ARGV) unless caller;
1;
