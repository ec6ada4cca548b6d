/**
 * Gives the root of each restored volume the owner, mode and ACL that it has in a container's backup. `pct restore` mounts the new volumes
 * first, and its `tar --skip-old-files` leaves existing folders alone. A backup server's client does set them. Source: PVE::LXC::Create, and
 * `leave_directory` in pbs-client.
 */

/**
 * The arguments are the VMID and the backup. It extracts only those folders again, with the mounts and the ID map of `pct restore`, and
 * reads the archive only as far as the last of them. `pct mount` would need the guest unlocked.
 *
 * - tar would follow a link above a mount point, so the script refuses one. Nothing else writes to the volumes meanwhile.
 * - tar only warns if it cannot set an ACL, so any output is a failure, except on a volume without ACLs, such as one with `acl=0`.
 * - systemd ignores SIGPIPE, which would make the decompressor fail when tar has read enough. It also expands `$$` and `${`.
 */
export const volumeRootsScript = String.raw`use strict;
use PVE::LXC; use PVE::RPCEnvironment; use PVE::Storage;
my ($vmid, $archive) = @ARGV;
PVE::RPCEnvironment->setup_default_cli_env();
my $config = PVE::LXC::Config->load_config($vmid);
my $storages = PVE::Storage::config();
my $file = PVE::Storage::abs_filesystem_path($storages, $archive);
my ($id_map) = PVE::LXC::parse_id_maps($config);
my %filters = (zst => '--zstd', gz => '--gzip', lzo => '--lzop', bz2 => '--bzip2');
my @filter = $file =~ /\.tar\.(\w+)\z/ ? ($filters{$1} // ()) : ();
my $root = PVE::LXC::mount_all($vmid, $storages, $config, 1);
eval {
  my @folders;
  PVE::LXC::Config->foreach_volume($config, sub {
    my $folder = '.';
    for my $name (grep { length && $_ ne '.' } split m{/}, $_[1]{mp}) {
      $folder .= "/$name";
      die "$folder is not a folder\n" if $name eq '..' || -l "$root/$folder" || !-d _;
    }
    push @folders, $folder;
  });
  defined(my $pid = open(my $tar, '-|')) or die "fork: $!\n";
  if (!$pid) {
    ($SIG{PIPE}, $ENV{LC_ALL}) = ('DEFAULT', 'C');
    open(STDERR, '>&', STDOUT) && open(STDIN, '<', $file) && exec(map({ @$_ } PVE::LXC::userns_command($id_map)),
      qw(tar -xpf - --numeric-owner --acls --warning=no-timestamp --no-recursion --no-unquote --occurrence), @filter, '-C', $root, @folders);
    print "$!\n";
    exit 1;
  }
  my @errors = grep { !/^tar: acl_.*: Operation not supported$/ } <$tar>;
  die $errors[0] // "tar has failed\n" if !close($tar) || @errors;
};
my $error = $@;
PVE::LXC::umount_all($vmid, $storages, $config, 0);
PVE::Storage::deactivate_volumes($storages, PVE::LXC::Config->get_vm_volumes($config));
die "error: the owners and permissions of its mount points could not be set: $error" if $error;`;

export function isTarArchive(archive: string): boolean {
  return /\.tar(\.(zst|gz|lzo|bz2))?$/.test(archive);
}

/** Only a container's backup on a backup server has such a name. */
export function isPxarArchive(archive: string): boolean {
  return archive.includes(':backup/ct/');
}
