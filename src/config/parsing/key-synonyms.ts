/**
 * Lists the names that administrators guess for proxroll's settings, often from other tools. They are only used for error messages and are
 * never accepted, so each setting keeps a single name. Case, `_` and `-` are ignored when they are compared.
 */

/** Maps a key to its synonyms. A synonym applies in every section or entry that has that key. */
export const keySynonyms: Readonly<Record<string, string>> = {
  schedule: 'cron when at on_calendar start_time run_at time times day days interval frequency',
  targets: 'only include guests vms containers nodes machines hosts vmids tag tags pool pools',
  windows: 'window maintenance_window maintenance_windows patch_window',
  time_zone: 'tz',
  nodes: 'node by_node per_node node_settings',
  receive_guests: 'accept_guests migration_target migrate_to',
  receivers: 'notifications notification notify notifiers',
  upgrade: 'updates upgrade_type update_type',
  reboot: 'auto_reboot automatic_reboot allow_reboot reboot_if_needed reboot_if_required restart',
  reboot_by: 'reboot_method reboot_mode',
  return_guests: 'migrate_back move_back failback',
  guests: 'vms containers lxc',
  machines: 'hosts servers',
  certificates: 'certs',
  web_address: 'url web_url base_url external_url',
  ssh_user: 'user username',
  ssh_port: 'port',
  ssh_keys: 'identity_file private_key',
  deadlines: 'timeout timeouts',
  attempts: 'retry retries',
  policy: 'policies migration migrate',
  patch: 'include',
  host: 'ip ip_address ip_addr address addr hostname server',
  vmid: 'id ctid vm ct guest',
  kind: 'type',
  user: 'username login ssh_user email mail identity',
  wave: 'order priority group',
  checks: 'health_check health_checks health',
  update: 'command cmd script update_command update_cmd',
  snapshot: 'rollback',
  names: 'domains domain hostnames san',
  certificate: 'cert crt fullchain',
  server: 'url host address',
  to: 'recipient recipients email address',
  on: 'hosts machines machine nodes node targets host vmid vm ct',
  file: 'path',
  key: 'api_key token',
  url: 'webhook webhook_url address',
  token: 'bot_token api_token api_key',
  chat_id: 'chat channel to',
  severity: 'level',
  about: 'events',
  for: 'scope on',
  only: 'nodes guests machines vmids tag pool pools',
  before: 'pre pre_hook',
  after: 'post post_hook',
  timeout_minutes: 'timeout',
  retry_minutes: 'retry retries',
  wait_for: 'alerts block_on',
  silences: 'mute',
  match: 'matchers labels',
};

const hookExample = (when: string) => `write \`hooks: { mine: { for: nodes, ${when}: /usr/local/sbin/mine } }\``;

/** Advice for guessed keys under `guests`. */
export const adviceForGuessedGuestKeys: readonly (readonly [guesses: string, advice: string])[] = [
  ['by_pool pool pools', 'write `policy: { pool:prod: shutdown }` or `patch: { pool:prod: true }`'],
  ['by_type by_kind type types containers vms ct vm lxc', 'write `policy: { type:ct: shutdown }` or `patch: { type:ct: true }`'],
  ['by_name names', 'write `policy: { pihole: shutdown }` or `patch: { pihole: true }`'],
  ['by_tags tag tags include_tags patch_tag', 'write `policy: { tag:web: shutdown }` or `patch: { tag:web: true }`'],
  ['by_id by_vmids vmids', 'write `policy: { 110: shutdown }` or `patch: { 110: dns1 }`'],
  ['defaults', 'write `policy: { all: shutdown }`'],
  ['exclude exclude_tags excluded_tags skip_tags ignore_tags never_patch never_patch_tag', 'write `patch: { tag:frozen: never }`'],
];

/** Advice for guessed keys that no single key replaces, because the setting has another shape or is not part of the configuration. */
export const adviceForGuessedKeys: readonly (readonly [guesses: string, advice: string])[] = [
  ['email mail mail_to email_to smtp', 'write `receivers: { me: { kind: mail, to: [me@example.org] } }`'],
  ['telegram', 'write `receivers: { phone: { kind: telegram, chat_id: 123456789, token: { file: /etc/proxroll/secrets/telegram } } }`'],
  ['discord', 'write `receivers: { chat: { kind: discord, url: { file: /etc/proxroll/secrets/discord } } }`'],
  ['ntfy', 'write `receivers: { phone: { kind: ntfy, topic: { file: /etc/proxroll/secrets/ntfy } } }`'],
  [
    'gotify',
    'write `receivers: { phone: { kind: gotify, server: https://gotify.example.org, token: { file: /etc/proxroll/secrets/gotify } } }`',
  ],
  ['webhook slack', 'write `receivers: { chat: { kind: webhook, url: { file: /etc/proxroll/secrets/chat } } }`'],
  ['autoremove', 'write `clean_up: autoremove`'],
  ['autoclean', 'write `clean_up: autoclean`'],
  ['security security_only only_security', 'write `upgrade: security`'],
  ['kexec', 'write `reboot_by: quick`'],
  ['approval require_approval', 'write `timer: approved-plans`'],
  ['pre_hook pre_hooks pre_script pre_patch pre_upgrade pre_reboot before', hookExample('before')],
  ['post_hook post_hooks post_script post_patch post_upgrade post_reboot after', hookExample('after')],
  ['patch_tag patch_tags', 'write `guests: { patch: { tag:web: true } }`'],
  [
    'patch patch_all patch_guests',
    'to patch every guest, write `guests: { patch: all }`; for one guest, proxroll updates NAME prints the line',
  ],
  ['snapshot snapshots checks', 'this is set below a selector: `guests: { patch: { type:ct: { snapshot: true } } }`'],
  ['update', 'did you mean upgrade? The update command of an application belongs in its entry under guests.patch or machines'],
  [
    'exclude_guests exclude_vms skip_guests skip_vms',
    'guests are only patched if you select them; to exclude some, write `guests: { patch: { all: true, tag:frozen: false } }`',
  ],
  [
    'include_nodes included_nodes only_nodes',
    'all nodes of the cluster are found automatically; to skip one, write `nodes: { pve3: { patch: false } }`',
  ],
  [
    'exclude excluded exclude_nodes exclude_hosts skip skip_nodes ignore ignore_nodes ignored_nodes',
    'to skip a node, write `nodes: { pve3: { patch: false } }`',
  ],
  ['excluded_targets exclude_targets no_migration no_migrate', 'write `nodes: { pve3: { receive_guests: false } }`'],
  ['order node_order', 'the order of the nodes is computed from their free memory; to patch one node first, use: proxroll run --node NAME'],
  [
    'exclude_packages excluded_packages hold_packages ignore_packages skip_packages blacklist package_blacklist',
    "to keep a package from being upgraded, run: proxroll reject PACKAGE '*'",
  ],
  ['parallel concurrency max_parallel', 'nodes are always patched one at a time; for migrations, see limits.moves_at_once'],
  ['ssh', 'the keys are ssh_user, ssh_port and ssh_keys; for example, write `ssh_user: patch`'],
  ['sudo become', 'write `ssh_user: patch`; every user other than root runs its commands with sudo'],
  ['web web_ui ui page dashboard', 'the web UI is not a setting; turn it on with: proxroll web on'],
  ['dry_run', 'this is a command-line option: proxroll run --dry-run'],
  ['debug verbose log_level', 'this is a command-line option: proxroll --debug'],
  [
    'cron when at on_calendar start_time run_at time times day days interval frequency',
    'write `schedules: { weekly: { schedule: sun 04:00 } }`',
  ],
  ['enabled enable', 'scheduled runs are turned on with: proxroll setup'],
];
