/** Describes the commands in the advice of old files. Tests also use it to find a command that a new message has left unmarked. */

/**
 * Maps each program to a regular expression for its shortest complete arguments, in which `_` stands for one operand. Without these
 * arguments the word is only a name, as in "apt would remove" or "proxroll drain on another node".
 */
export const requiredArguments: Readonly<Record<string, string>> = {
  '/usr/share/pve-manager/migrations/pve-lvm-disable-autoactivation': '',
  apk: 'upgrade|fix|(?:add|del) _',
  apt: 'autoremove|update|(?:install|reinstall|remove|purge) _',
  'apt-cache': 'policy _',
  'apt-get': '-_|autoremove|clean|dist-upgrade|update|(?:install|remove|purge) _',
  'apt-mark': 'showhold|(?:hold|unhold) _',
  cat: '/_',
  ceph: '-_|health|versions|mon _|osd (?:tree|_ _)',
  chmod: '_ _',
  chown: '_ _',
  chronyc: '_',
  'corosync-cfgtool': '-_',
  cp: '_ _',
  df: '-_',
  diff: '/_ _',
  dkms: 'status|(?:install|remove) _',
  dnf: '-_|check|upgrade|(?:install|remove) _',
  docker: '(?:exec|logs|restart) _',
  dpkg: '-_',
  drbdsetup: 'status',
  echo: `'[^']*' \\| _`,
  for: '[a-z]+ in [^;]+; do [^;]+; done',
  getent: '_ _',
  gluster: 'volume _',
  'ha-manager': 'status|(?:crm-command|set) _',
  journalctl: '-_',
  ls: '-_ _',
  lvcreate: '-_',
  lvextend: '-_',
  'lxc-stop': '-_',
  man: 'proxroll|proxroll-config|lvmthin',
  mount: '-_',
  multipath: '-_',
  mv: '_ _',
  npm: '(?:install|uninstall) _',
  nvme: 'list-subsys',
  'omv-salt': 'deploy _',
  pbs3to4: '-_',
  pct: '(?:config|enter|fstrim|listsnapshot|reboot|shutdown|start|status|stop|unlock|unmount) _|(?:clone|delsnapshot|exec|migrate|restore|rollback|set) _ _',
  'proxmox-backup-manager': '_ _',
  'proxmox-boot-tool': 'clean|refresh|status|(?:format|init|kernel) _',
  proxroll: `(?:-c _ )?(?:${[
    'approve|bundle|cancel|changes|check|demo|devices|explain|guests|help|history|key|loans|metrics|pause|plan|rehearse|report|resume|run|setup|status',
    'reject|updates|why-not|(?:page|web) (?:on|off)|service (?:install|uninstall)|(?:config|dismiss|drain|hold|notify|rollback|trust|undrain|unhold) _',
  ].join('|')})`,
  'pve-network-interface-pinning': 'generate',
  pve8to9: '-_',
  pveceph: '_ _',
  pvecm: 'status|updatecerts|(?:delnode|expected|qdevice) _',
  pvesh: '(?:create|delete|get|set) _',
  pvesm: 'status|(?:alloc|free|set) _',
  pvesr: 'status',
  pveversion: '',
  'qemu-img': 'create _',
  qm: '(?:config|listsnapshot|reboot|resume|shutdown|start|status|stop|unlock) _|(?:agent|clone|delsnapshot|guest|migrate|rollback|set) _ _',
  qmrestore: '_ _',
  'rc-service': '_ _',
  rm: '_',
  shutdown: '-_',
  ss: '-_',
  ssh: '-_|\\S+@_',
  'ssh-copy-id': '-_',
  'ssh-keygen': '-_',
  systemctl: '-_|daemon-reload|is-system-running|list-timers|reboot|_ _',
  'systemd-inhibit': '-_',
  'update-grub': '',
  'update-initramfs': '-_',
  vzdump: '\\d_?',
  zfs: '(?:release _|rollback -r|destroy -r|receive -o) _',
  zgenhostid: '-_',
  zpool: 'status|clear _',
};

/** After one of these words, the sentence continues, as in "run pvecm updatecerts on it". */
export const sentenceWords: ReadonlySet<string> = new Set(
  [
    'after again also and as at before by first for from if in instead nor of on once only or so that the then there to until when which',
    'while with yourself',
  ].flatMap((line) => line.split(' ')),
);

/** No machine is likely to have one of these names, so they never count as an operand. */
export const auxiliaryVerbs: readonly string[] = 'can cannot could did does failed has is must was will would'.split(' ');

/** A command before one of these verbs is the subject of a sentence, as in "pvecm status lists the members". */
export const subjectVerbs: ReadonlySet<string> = new Set([
  ...auxiliaryVerbs,
  ...'changes checks command continues decides deletes exited fails ignores installs keeps lists names passes prints reboots releases'.split(
    ' ',
  ),
  ...'removes reports resets sends shows warns writes'.split(' '),
]);

/** The word after one of these options is its value, even if it is also an English word. */
export const optionsWithName: ReadonlySet<string> = new Set(['--machine', '--node', '--package', '--storage', '--type', '-u']);
