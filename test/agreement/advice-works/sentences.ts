/** What an administrator does on reading a sentence of advice. The table also has the sentences of 0.5.0, so that the property runs on it. */
import { isMap, parse, parseDocument } from 'yaml';
import { listGuestAddresses } from '../../../sim/guests/guest.ts';
import { GiB, type GuestSpec, type WorldSpec } from '../../../sim/world/spec.ts';
import { listVmids, type PrintedProblem } from './printed-problems.ts';
import {
  addBridge,
  addFile,
  appendConfig,
  editGuestLines,
  editGuests,
  editNodes,
  editWorld,
  listNodeNames,
  type ChangedSite,
} from './site.ts';

/**
 * - `destroys`: data or a device is gone afterwards.
 * - `drops-machine`: proxroll no longer looks after the machine.
 * - `patches-otherwise`: the machine gets its updates without this proxroll.
 */
export type AdviceEffect = 'destroys' | 'drops-machine' | 'patches-otherwise';

interface Reading {
  /** The groups of the sentence's pattern. */
  readonly words: readonly string[];
  /** The guests that the sentence is about. */
  readonly vmids: readonly number[];
  readonly problem: PrintedProblem;
}

type Sentence = readonly [pattern: RegExp, act: (site: ChangedSite, reading: Reading) => ChangedSite, effect?: AdviceEffect];

const list = String.raw`([\w./-]+(?:(?:, | and )(?!and\b)[\w./-]+)*?)`;
const names = String.raw`(\w*\d(?:(?:, | and )\w*\d)*)`;
const place = String.raw`[\w.:-]+ \(\S+:\d+\)`;
const pattern = (source: string): RegExp => new RegExp(source);
const split = (text = ''): readonly string[] => text.split(/, | and /);
const doNothing = (site: ChangedSite): ChangedSite => site;

/** A simulation begins inside a window, so only the commands that were typed since can have outlasted it. */
function waitForWindow(site: ChangedSite, { evidence }: PrintedProblem): ChangedSite {
  const read = (unit: string): number => Number(new RegExp(String.raw`(\d+) ${unit}\b`).exec(evidence)?.[1] ?? 0);
  const waitsMs = (read('d') * 1440 + read('h') * 60 + read('min')) * 60_000;
  return { ...site, commands: site.commands.map((command, index, all) => (index === all.length - 1 ? { ...command, waitsMs } : command)) };
}

/** Edits the lines of the configuration file that the text names as `KEY (FILE:LINE)`. */
function editConfigLines(site: ChangedSite, text: string, edit: (line: string) => string): ChangedSite {
  const numbers = [...text.matchAll(/:(\d+)\)/g)].map(([, number]) => Number(number));
  const lines = site.config.split('\n').map((line, index) => (numbers.includes(index + 1) ? edit(line) : line));
  return { ...site, config: lines.join('\n') };
}

/** Sets or removes a setting, whether the file nests its keys or joins them with dots. */
function editSetting(site: ChangedSite, path: readonly string[], value: unknown): ChangedSite {
  const document = parseDocument(site.config, { uniqueKeys: false, stringKeys: true });
  const spellings = path.map((_, index) => [path.slice(0, index + 1).join('.'), ...path.slice(index + 1)]);
  const hasParent = (spelling: readonly string[]): boolean => spelling.length > 1 && isMap(document.getIn(spelling.slice(0, -1)));
  const keys = spellings.find((spelling) => document.hasIn(spelling)) ?? (value === undefined ? undefined : spellings.find(hasParent));
  if (keys === undefined) return value === undefined ? site : appendConfig(site, [`${path.join('.')}: ${JSON.stringify(value)}`]);
  if (value === undefined) document.deleteIn(keys);
  else document.setIn(keys, value);
  return { ...site, config: isMap(document.contents) && document.contents.items.length === 0 ? '' : String(document) };
}

function getEntryPath({ config }: ChangedSite, { vmids: [vmid], problem }: Reading): readonly string[] {
  const { machines = {} } = (parse(config, { uniqueKeys: false }) ?? {}) as { machines?: Readonly<Record<string, { vmid?: number }>> };
  const name = vmid === undefined ? problem.title : Object.keys(machines).find((key) => machines[key]?.vmid === vmid);
  return name === undefined ? ['guests', 'patch', `${vmid ?? ''}`] : ['machines', name];
}

/** Returns a storage that every node can use, and adds one if the site has none. */
function withSharedStorage(site: ChangedSite): ChangedSite {
  return editWorld(site, { storages: { ...site.world.storages, moved: { type: 'nfs', content: 'images,rootdir' } } });
}

/** Proxmox VE keeps the old copy of a disk that has snapshots, as a detached disk. */
function moveDisks(start: ChangedSite, vmids: readonly number[], isMoved: (key: string) => boolean): ChangedSite {
  const isDisk = (key: string, value: string): boolean => isMoved(key) && /^[\w-]+:(?!iso\/|snippets\/)/.test(value) && !/^net/.test(key);
  const site = editGuestLines(withSharedStorage(start), vmids, (key, value) =>
    isDisk(key, value) ? value.replace(/^[\w-]+/, 'moved') : value,
  );
  return editGuests(site, vmids, ({ kind, storage = 'shared', snapshots = [], config }, vmid): Partial<GuestSpec> => {
    if (!isMoved(kind === 'lxc' ? 'rootfs' : 'scsi0')) return {};
    const leftBehind = snapshots.length > 0 ? { unused9: `${storage}:${vmid}/vm-${vmid}-disk-0.raw` } : {};
    return { storage: 'moved', config: { ...config, ...leftBehind } };
  });
}

function makeStorageAvailable(site: ChangedSite, storage: string, nodes: readonly string[]): ChangedSite {
  const spec = site.world.storages?.[storage];
  const storages = spec?.nodes === undefined ? {} : { [storage]: { ...spec, nodes: [...new Set([...spec.nodes, ...nodes])] } };
  return editNodes(editWorld(site, { storages: { ...site.world.storages, ...storages } }), nodes, ({ missingStorages = [] }) => ({
    missingStorages: missingStorages.filter((other) => other !== storage),
  }));
}

function addFileEverywhere(site: ChangedSite, path: string, text?: string): ChangedSite {
  return addFile(site, listNodeNames(site), path, text);
}

function startNodes(site: ChangedSite, nodes: readonly string[]): ChangedSite {
  return editNodes(site, nodes, () => ({ off: false }));
}

function connectQdevice(site: ChangedSite): ChangedSite {
  const { qdevice } = site.world.quorum ?? {};
  if (qdevice === undefined) return site;
  const routers = (site.world.routes ?? []).flatMap(({ to, through }) => (to === 'qdevice' ? (through ?? []) : []));
  const connected = editWorld(site, { quorum: { qdevice: { ...qdevice, connected: true } } });
  return editGuests(connected, [qdevice.on ?? 0, ...routers], () => ({ status: 'running' }));
}

function removeHaRules(site: ChangedSite, vmids: readonly number[]): ChangedSite {
  const rules = (site.world.ha?.rules ?? []).filter(({ services }) => !services.some((sid) => vmids.includes(Number(sid.slice(3)))));
  return editWorld(site, { ha: { ...site.world.ha, rules } });
}

const configurationSentences: readonly Sentence[] = [
  // These only describe the lines to paste, or the line to change.
  [/let proxroll (shut (it|them) down( and restart (it|them) on another node| while \w+ node reboots)|migrate (it|them))/, doNothing],
  [/like any guest that cannot move/, doNothing],
  [/let proxroll shut down .*? while \S+ reboots|let (vm|ct) \d+ \(.*?\) migrate|let (it|them) go down with \w+ node/, doNothing],
  [/migrate (it|them) with \w+ local disks, which takes longer|accept it\b|accept that the guests hang, .*? reboots/, doNothing],
  [/(keep (it|them) running, and )?reboot .*? yourself when it suits you|patch \S+ by hand/, doNothing],
  [
    /if it is meant to be off, continue without it|let the guests use the memory reserve of the nodes|plan with the memory .*?\)/,
    doNothing,
  ],
  [
    pattern(String.raw`change (${place}(?:(?:, | and )${place})*) to ([\w-]+)`),
    (site, { words: [places = '', value = ''] }) =>
      editConfigLines(site, places, (line) => line.replace(/: [\w-]+(?=\s*(#|$))/, `: ${value}`)),
  ],
  // Advice that is printed as one text has its lines to paste in parentheses.
  [/\(([a-z_][\w.:-]*: [\w-]+(?:; [\w.:-]+: [\w-]+)*)\)/, (site, { words: [lines = ''] }) => appendConfig(site, lines.split('; '))],
  [
    /remove (nodes\.\S+\.receive_guests \(\S+\))/,
    (site, { words: [place = ''] }) =>
      editConfigLines(site, place, (line) => (/: false$/.test(line) ? line.replace(/false$/, 'true') : '')),
  ],
  [
    /add packages that may be removed to allow_removals/,
    (site, { problem }) => {
      const { allow_removals: allowed = [] } = (parse(site.config, { uniqueKeys: false }) ?? {}) as { allow_removals?: readonly string[] };
      return editSetting(site, ['allow_removals'], [...allowed, ...split(problem.evidence)]);
    },
  ],
  [
    /add them to upgrade_also or set upgrade: full/,
    (site) => ({ ...site, config: editSetting(site, ['upgrade_also'], undefined).config.replaceAll('upgrade: security', 'upgrade: full') }),
  ],
  [
    /decide with guests\.patch\.(\d+): (\{.*?\}|\S+)/,
    (site, { words: [vmid = '', entry = ''] }) => editSetting(site, ['guests', 'patch', vmid], parse(entry.replace('VALUE', 'false'))),
  ],
  [
    /set snapshot under guests\.patch\.(\d+)/,
    (site, { words: [vmid = ''] }) => {
      const path = ['guests', 'patch', vmid];
      const name = site.world.guests?.[Number(vmid)]?.name;
      const isMapping = isMap(parseDocument(site.config, { uniqueKeys: false, stringKeys: true }).getIn(path));
      return isMapping ? editSetting(site, [...path, 'snapshot'], false) : editSetting(site, path, { name, snapshot: false });
    },
  ],
  [
    /replace it in guests\.canaries with a (VM|container) on (\S+) that serves no storage/,
    (start, { words: [kind, on = ''], vmids: [old = 0] }) => {
      const [vmid, name] = [old + 5000, `canary${old}`];
      const guest: GuestSpec = { kind: kind === 'VM' ? 'qemu' : 'lxc', name, on, memoryBytes: GiB / 4 };
      const site = editWorld(start, { guests: { ...start.world.guests, [vmid]: guest } });
      return editSetting(editSetting(site, ['guests', 'canaries', `${vmid}`], name), ['guests', 'canaries', `${old}`], undefined);
    },
  ],
  [
    /change that entry to false/,
    (site, { problem }) => editSetting(site, ['guests', 'patch', /guests\.patch\.(\S+)/.exec(problem.evidence)?.[1] ?? ''], false),
  ],
  [
    /set (snapshot|backup): (\S+) in guests\.patch\.([^\s;]+)/,
    (site, { words: [key = '', value, group = ''] }) => editSetting(site, ['guests', 'patch', group, key], value),
  ],
  [
    /set (?:snapshot|backup): \S+ for this guest, with guests\.patch\.\d+: (\{.*?\})/,
    (site, reading) => editSetting(site, getEntryPath(site, reading), parse(reading.words[0] ?? '')),
  ],
  [
    /name its server with storage_servers: \{ (\S+): ADDRESS \}/,
    (site, { words: [storage = ''] }) => {
      const { server, servedBy } = site.world.storages?.[storage] ?? {};
      const address = server ?? (servedBy === undefined ? 'none' : listGuestAddresses(servedBy, site.world.guests?.[servedBy])[0]);
      return editSetting(site, ['storage_servers', storage], address);
    },
  ],
  [/set (deactivate_\w+): true to .*? during the run/, (site, { words }) => editSetting(site, words, true)],
  [
    /set (snapshot|backup): (\S+) for this guest/,
    (site, reading) => editSetting(site, [...getEntryPath(site, reading), reading.words[0] ?? ''], parse(reading.words[1] ?? '')),
  ],
  [
    /if this is the right guest, change the name in that entry to (\S+)/,
    (site, reading) => editSetting(site, [...getEntryPath(site, reading), 'name'], reading.words[0]),
  ],
  [
    /list it under machines with kind: (\w+)/,
    (site, reading) => {
      const [kind, [vmid]] = [reading.words[0], reading.vmids];
      if (vmid === undefined) return editSetting(site, [...getEntryPath(site, reading), 'kind'], kind);
      const entry = { kind, vmid, name: site.world.guests?.[vmid]?.name };
      return editSetting(editSetting(site, getEntryPath(site, reading), undefined), ['machines', `server${vmid}`], entry);
    },
  ],
  [
    /move its configuration entry from guests\.patch to machines/,
    (site, reading) => {
      const [vmid = 0] = reading.vmids;
      const entry = { kind: 'linux', vmid, name: site.world.guests?.[vmid]?.name };
      return editSetting(editSetting(site, getEntryPath(site, reading), undefined), ['machines', `server${vmid}`], entry);
    },
  ],
  [
    /allow the shutdown with guests: \{ policy: (\{.*?\}) \}/,
    (site, { words: [policies = ''] }) =>
      Object.entries(parse(policies) as object).reduce(
        (before, [vmid, policy]) => editSetting(before, ['guests', 'policy', vmid], policy),
        site,
      ),
  ],
  [
    /remove (?:it|machines\.\S+) from the configuration/,
    (site, reading) => editSetting(site, getEntryPath(site, reading), undefined),
    'drops-machine',
  ],
  [/set guests\.patch\.\d+: (\{.*?\})/, (site, reading) => editSetting(site, getEntryPath(site, reading), parse(reading.words[0] ?? ''))],
  [
    /add to (?:guests\.patch|machines)\.\S+: (\{.*?\})/,
    (site, reading) =>
      Object.entries(parse(reading.words[0] ?? '') as object).reduce(
        (edited, [key, value]) => editSetting(edited, [...getEntryPath(site, reading), key], value),
        site,
      ),
  ],
  [/set guests\.patch\.\d+ to false/, (site, reading) => editSetting(site, getEntryPath(site, reading), false), 'drops-machine'],
];

const guestSentences: readonly Sentence[] = [
  [
    /eject the ISO image from (\w+)/,
    (site, { words, vmids }) => editGuestLines(site, vmids, (key, value) => (key === words[0] ? 'none,media=cdrom' : value)),
  ],
  [/eject the ISO image|make sure that no (task is using it|backup is running)/, doNothing],
  [/move (?:the|its) disks to shared storage/, (site, { vmids }) => moveDisks(site, vmids, (key) => !key.startsWith('unused'))],
  [
    pattern(`move (?:the detached disk )?${list} to shared storage(?:, which turns the linked clone into a full copy)?`),
    (site, { words, vmids }) => moveDisks(site, vmids, (key) => split(words[0]).includes(key)),
  ],
  [/delete the snapshots|remove its snapshots/, (site, { vmids }) => editGuests(site, vmids, () => ({ snapshots: [] })), 'destroys'],
  [
    pattern(`remove ${list} (?:if its data is no longer needed|from the guest configuration)`),
    (site, { words, vmids }) => editGuestLines(site, vmids, (key, value) => (split(words[0]).includes(key) ? undefined : value)),
    'destroys',
  ],
  [
    pattern(`if every node has the same data under ${list}, add shared=1 to ${names}`),
    (site, { words: [paths, keys], vmids }) =>
      editGuestLines(
        split(paths).reduce((before, path) => addFileEverywhere(before, `${path}/index`), site),
        vmids,
        (key, value) => (split(keys).includes(key) ? `${value},shared=1` : value),
      ),
  ],
  [
    /if every node has the same data under (\S+), give it to the container as a mount point with shared=1 instead of (lxc[\w.]*\w)/,
    (site, { words: [path = '', replaced], vmids }) =>
      editGuests(
        editGuestLines(addFileEverywhere(site, `${path}/index`), vmids, (key, value) => (key === replaced ? undefined : value)),
        vmids,
        ({ config }) => ({ config: { ...config, mp9: `${path},mp=/data,shared=1` } }),
      ),
  ],
  [
    /replace the devices with resource mappings that exist on every node/,
    (site, { vmids }) => {
      const nodes = listNodeNames(site);
      const mappings: WorldSpec['mappings'] = { ...site.world.mappings, hostpci: { kind: 'pci', nodes }, usb: { kind: 'usb', nodes } };
      return editGuestLines(editWorld(site, { mappings }), vmids, (key, value) =>
        /^(hostpci|usb)\d/.test(key) && !value.includes('mapping=') ? `mapping=${key.replace(/\d+$/, '')}` : value,
      );
    },
  ],
  [
    /add the other nodes to the resource mapping (\w+)/,
    (site, { words: [id = ''] }) =>
      editWorld(site, {
        mappings: { ...site.world.mappings, [id]: { kind: 'pci', ...site.world.mappings?.[id], nodes: listNodeNames(site) } },
      }),
  ],
  [/copy (\S+) to the other nodes( or to shared storage)?/, (site, { words: [path = ''] }) => addFileEverywhere(site, path, '#!/bin/sh\n')],
  [/give the other nodes a device like (\S+) \(\S+\)/, (site, { words: [path = ''] }) => addFileEverywhere(site, path)],
  [/reduce the VM to (\d+) vCPUs or fewer/, (site, { words, vmids }) => editGuests(site, vmids, () => ({ cores: Number(words[0]) }))],
  [/change the HA rules so that the guest may run on another node/, (site, { vmids }) => removeHaRules(site, vmids)],
  [
    pattern(String.raw`add an HA node affinity rule \(.*?\) that prefers ${names}`),
    (start, { words, vmids }) => {
      const site = removeHaRules(start, vmids);
      const services = vmids.map((vmid) => `${site.world.guests?.[vmid]?.kind === 'lxc' ? 'ct' : 'vm'}:${vmid}`);
      return editWorld(site, { ha: { ...site.world.ha, rules: [...(site.world.ha?.rules ?? []), { services, nodes: split(words[0]) }] } });
    },
  ],
  [
    pattern(`(?:repair the replication to|keep a recent replica of (?:the|each) guest on) ${names}`),
    (site, { words, vmids }) =>
      editGuests(site, vmids, ({ replicas }) => ({
        replicas: { ...replicas, ...Object.fromEntries(split(words[0]).map((node) => [node, { ageMs: 60_000 }])) },
      })),
  ],
  [/stop (?:it|them)\b/, (site, { vmids }) => stopGuests(site, vmids)],
  [/turn off their start at boot/, (site, { problem }) => editGuests(site, listVmids(problem.evidence), () => ({ onBoot: false }))],
  [/stop those guests before the run/, (site, { problem }) => stopGuests(site, listVmids(problem.evidence))],
  [/shut down (.*?) before the run/, (site, { words }) => stopGuests(site, listVmids(words[0] ?? ''))],
  [
    /remove the tag from the guest/,
    (site, { vmids, problem }) =>
      editGuests(site, vmids, ({ tags = [] }) => ({
        tags: tags.filter((tag) => !problem.evidence.toLowerCase().includes(`tag:${tag.toLowerCase()} `)),
      })),
  ],
  [
    /install qemu-guest-agent in the VM; then shut it down and start it|in the VM: «apt install qemu-guest-agent» «.*?»|make sure that commands can be run in the guest/,
    (site, { vmids }) =>
      editGuests(site, vmids, ({ kind, inside = {}, config }) => ({
        inside,
        config: { ...config, ...(kind === 'lxc' ? {} : { agent: '1' }) },
      })),
  ],
  [/stop or shrink ((?:vm|ct) .*)/, (site, { words }) => stopGuests(site, listVmids(words[0] ?? ''))],
  [
    /run a guest of guests\.canaries on ([\w-]+)(?: or [\w-]+)*/,
    (site, { words: [on = ''], problem }) => editGuests(site, listVmids(problem.evidence), () => ({ on, status: 'running' })),
  ],
  [
    /give it the policy (\w+) so that it stays there/,
    (site, { words: [policy], problem }) =>
      listVmids(problem.evidence).reduce((before, vmid) => editSetting(before, ['guests', 'policy', `${vmid}`], policy), site),
  ],
  [
    /wait until the backup server is idle; .*/,
    (site, { vmids }) => editGuests(site, vmids, ({ inside }) => ({ inside: { ...inside, work: [] } })),
  ],
  [/start the guest/, (site, { vmids }) => editGuests(site, vmids, () => ({ status: 'running' }))],
  [/remove (?:it|them) from HA/, (site, { vmids }) => editGuests(removeHaRules(site, vmids), vmids, () => ({ ha: { state: 'ignored' } }))],
  [
    /remove that file to let proxroll patch the machine again/,
    (site, { problem: { title, evidence } }) => ({
      ...site,
      commands: [...site.commands, { host: title, line: `rm ${/(\S+) exists/.exec(evidence)?.[1] ?? ''}` }],
    }),
  ],
];

function stopGuests(site: ChangedSite, vmids: readonly number[]): ChangedSite {
  // Each simulation begins with these guests stopped, so an earlier command can no longer resume them.
  const commands = site.commands.filter(({ line }) => vmids.every((vmid) => line !== `qm resume ${vmid}`));
  return editGuests({ ...site, commands, stopped: [...site.stopped, ...vmids] }, vmids, ({ ha }) => ({
    status: 'stopped',
    ...(ha === undefined ? {} : { ha: { state: 'stopped' } }),
  }));
}

const clusterSentences: readonly Sentence[] = [
  // The sentence matches only together with its commands, which the administrator then runs.
  [/patch \S+ on its own first(?=: (?:«proxroll cancel» )?«proxroll run --node )/, doNothing],
  [
    /give another node the same pve-manager and QEMU as ([\w-]+)/,
    (site, { words: [source = ''] }) => {
      const newer = site.world.nodes[source]?.installed ?? {};
      return editNodes(site, listNodeNames(site), ({ installed, pending = [] }) => ({
        installed: { ...installed, ...newer },
        pending: pending.filter(({ name }) => !(name in newer)),
      }));
    },
  ],
  [/add a quorum device:? «pvecm qdevice setup ADDRESS»/, (site) => editWorld(site, { quorum: { qdevice: {} } })],
  [/remove the device with: «pvecm qdevice remove»/, (site) => editWorld(site, { quorum: {} }), 'destroys'],
  [/make sure that corosync-qdevice is connected and voting on every node \(.*?\)/, connectQdevice],
  [/run corosync-qnetd on a machine outside the cluster/, (site) => editWorld(site, { quorum: { qdevice: {} } })],
  [
    /give the nodes a route to the quorum device that avoids this guest|connect the nodes without (?:that|this) guest/,
    (site, { vmids }) => editWorld(site, { routes: (site.world.routes ?? []).filter(({ through = 0 }) => !vmids.includes(through)) }),
  ],
  [pattern(String.raw`give ${names} one vote \(.*?\)`), (site, { words }) => editNodes(site, split(words[0]), () => ({ votes: 1 }))],
  [/make sure that (\S+) is online and runs pvestatd/, (site, { words }) => startNodes(site, words)],
  [/wait for the next window/, (site, { problem }) => waitForWindow(site, problem)],
  [/start (\S+) and wait until it is back/, (site, { words }) => startNodes(site, words)],
  [pattern(`bring ${names} back online`), (site, { words }) => startNodes(site, split(words[0]))],
  [
    /bring all nodes and any quorum device back online before \S+ reboots|bring the missing nodes or the quorum device back; .*/,
    (site) => connectQdevice(startNodes(site, listNodeNames(site))),
  ],
  [/bring up the bridge (\S+) on the other nodes/, (site, { words: [bridge = ''] }) => addBridge(site, listNodeNames(site), bridge)],
  [
    pattern(String.raw`make storage (\S+) available on ${names}`),
    (site, { words: [id = '', nodes] }) => makeStorageAvailable(site, id, split(nodes)),
  ],
  [
    /make the storage available again|make that storage available/,
    (site, { problem }) => {
      const [, storage = '', nodes] =
        pattern(String.raw`storage (\S+) is not available on ${names}`).exec(`${problem.title} ${problem.evidence}`) ?? [];
      const server = site.world.storages?.[storage]?.servedBy;
      const repaired = makeStorageAvailable(site, storage, split(nodes));
      return server === undefined ? repaired : editGuests(repaired, [server], () => ({ status: 'running' }));
    },
  ],
  [/if there is still no recent backup, make one(?= on \S+: «vzdump )/, doNothing],
  [
    /free space on storage ([\w.-]+)/,
    (site, { words: [storage = ''] }) =>
      editWorld(site, { storages: { ...site.world.storages, [storage]: { ...site.world.storages?.[storage], usedBytes: 0 } } }),
  ],
  [
    /name another storage in the setting backup/,
    (site, reading) => {
      const storages = { ...site.world.storages, archive: { type: 'nfs', content: 'backup' } };
      const [path, name] = [getEntryPath(site, reading), site.world.guests?.[reading.vmids[0] ?? 0]?.name];
      return editSetting(editSetting(editWorld(site, { storages }), [...path, 'name'], name), [...path, 'backup'], 'archive');
    },
  ],
  [
    /free up space on storage (\S+) of the other nodes/,
    (site, { words: [storage = ''] }) =>
      editNodes(site, listNodeNames(site), ({ storageRoom }) => {
        const totalBytes = storageRoom?.[storage]?.totalBytes ?? site.world.storages?.[storage]?.totalBytes ?? 500 * GiB;
        return { storageRoom: { ...storageRoom, [storage]: { totalBytes, freeBytes: totalBytes } } };
      }),
  ],
  [/on (\S+): «lvextend --poolmetadatasize .*?»/, (site, { words }) => editNodes(site, words, () => ({ thinMetadataPercent: {} }))],
  [/see «ceph health detail» and wait until .*/, (site) => editWorld(site, { ceph: { ...site.world.ceph, rebalancingMs: 0 } })],
  [
    /add a manager on another node: «pveceph mgr create»/,
    (site) => editWorld(site, { ceph: { ...site.world.ceph, managers: listNodeNames(site) } }),
  ],
  [
    /see «ceph health detail» and fix the cause; .*/,
    (site) => editWorld(site, { ceph: { ...site.world.ceph, checks: {}, outOsds: [], flags: [] } }),
  ],
  [
    /delete old snapshots or unused disks on that storage, or enlarge it(?:; .*)?|free space on that storage, enlarge it, or raise .*/,
    (site, { problem }) => {
      const [, storage = '', node = ''] = /storage (\S+) on ([\w-]+)/.exec(`${problem.evidence}; ${problem.title}`) ?? [];
      return editNodes(site, [node], ({ storageRoom }) => ({
        storageRoom: { ...storageRoom, [storage]: { totalBytes: 900 * GiB, freeBytes: 400 * GiB } },
      }));
    },
  ],
  [/make the HA manager consider memory \(crs: ha=static in datacenter\.cfg\)/, (site) => editWorld(site, { crs: 'ha=static' })],
];

const machineSentences: readonly Sentence[] = [
  [/restart the device by hand if those links do not run through UniFi devices/, doNothing, 'patches-otherwise'],
  [
    /use Windows Update|recreate it from a newer image|(patch|upgrade|restart) (it|the machine|the device) by hand|update it with its own tools/,
    doNothing,
    'patches-otherwise',
  ],
  [
    /install it in the console's settings|power-cycle the device|shut those guests down, then restart the device by hand/,
    doNothing,
    'patches-otherwise',
  ],
  [/install proxroll on that host, where it also looks after the guests/, doNothing, 'patches-otherwise'],
  [
    // The list ends with the command that lifts a rejection.
    /to see the rejections and lift one: «proxroll reject»/,
    (site, { problem }) => {
      const lines = ['proxroll reject', `proxroll reject --lift ${/rejected: (\S+)/.exec(problem.evidence)?.[1] ?? ''}`];
      return { ...site, commands: [...site.commands, ...lines.map((line) => ({ host: site.ownNode, line }))] };
    },
  ],
  [
    /start the machine if it is off/,
    (site, { problem }) => {
      const machines = Object.entries(site.world.machines ?? {}).map(([at, one]) => [
        at,
        one.name === problem.title ? { ...one, off: false } : one,
      ]);
      return editWorld(site, { machines: Object.fromEntries(machines) as NonNullable<WorldSpec['machines']> });
    },
  ],
];

export const adviceSentences: readonly Sentence[] = [
  ...configurationSentences,
  ...guestSentences,
  ...clusterSentences,
  ...machineSentences,
];
