package skep.cluster.data.backups;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.cluster.data.copier.CopierProgram;
import skep.cluster.data.copier.CopierProgram.Tool;
import skep.protocol.BackupCalls.RepositoryAccess;
import skep.spec.BackupOptions.SftpLocation;

/// Builds restic's command lines. Credentials go into private files and the environment.
record ResticCommands(RepositoryAccess access) {
  private static final String FILES = CopierProgram.FILES + "/";

  /// S3 is reached like the daemon's other HTTPS servers.
  private static final List<String> INHERITED =
      List.of(
          "HTTPS_PROXY",
          "https_proxy",
          "HTTP_PROXY",
          "http_proxy",
          "NO_PROXY",
          "no_proxy",
          "SSL_CERT_FILE",
          "SSL_CERT_DIR");

  CopierProgram of(List<String> words) throws IOException {
    var repository = access.repository();
    var arguments = new ArrayList<String>();
    var environment = new TreeMap<String, String>();
    var files = new TreeMap<String, String>();
    arguments.add("--repo=" + repository.location());
    arguments.add("--password-file=" + FILES + "password");
    arguments.add("--cleanup-cache");
    files.put("password", secret(repository.passwordSecret()));
    environment.put("TZ", "UTC");
    if (repository.isS3()) {
      // Never empty: restic would then look for credentials at the cloud's metadata address.
      environment.put("AWS_ACCESS_KEY_ID", secret(repository.s3KeyIdSecret()));
      environment.put("AWS_SECRET_ACCESS_KEY", secret(repository.s3KeySecret()));
      for (var name : INHERITED) {
        Optional.ofNullable(System.getenv(name)).ifPresent(value -> environment.put(name, value));
      }
      if (!repository.s3Region().isEmpty()) {
        environment.put("AWS_DEFAULT_REGION", repository.s3Region());
      }
    } else if (repository.isSftp()) {
      // OpenSSH rejects a key without its last line end, or with those of Windows.
      files.put("key", secret(repository.sshKeySecret()).replace("\r", "") + "\n");
      files.put("known_hosts", secret(repository.knownHostsSecret()).replace("\r", "") + "\n");
      arguments.add("--option=sftp.command=" + ssh(repository.location()));
    }
    arguments.addAll(words);
    return new CopierProgram(Tool.RESTIC, arguments, environment, files, Optional.empty());
  }

  private static String ssh(String location) throws IOException {
    var server =
        SftpLocation.parse(location).orElseThrow(() -> new IOException("invalid SFTP location"));
    return String.join(
        " ",
        "ssh -F /dev/null -i " + FILES + "key",
        "-oUserKnownHostsFile=" + FILES + "known_hosts",
        "-oGlobalKnownHostsFile=/dev/null -oStrictHostKeyChecking=yes -oUpdateHostKeys=no",
        "-oIdentitiesOnly=yes -oBatchMode=yes -oConnectTimeout=20 -oServerAliveInterval=20",
        "-p " + server.port() + " -l " + server.user(),
        server.host() + " -s sftp");
  }

  /// Without the white space around it, as restic reads a password file.
  private String secret(String name) throws IOException {
    var text = access.secrets().getOrDefault(name, "").strip();
    if (text.isEmpty()) {
      throw new IOException("secret %s is empty".formatted(name));
    }
    return text;
  }
}
