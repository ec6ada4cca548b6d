/** Simulates `lvs --reportformat json` of LVM 2.03.31, for one thin pool or a whole volume group. */
import { listNodeVolumes } from '../../cluster/pools.ts';
import { formatThinSnapshotName, getThinPoolStatus, volumeGroup } from '../../cluster/thin-pool.ts';
import type { SimProcess } from '../../hosts/process.ts';

type Row = Readonly<Record<string, string>>;

const emptyRow: Row = Object.fromEntries(
  'lv_name vg_name lv_size data_percent metadata_percent lv_health_status lv_metadata_size lv_profile vg_profile pool_lv'
    .split(' ')
    .map((column) => [column, column === 'vg_name' ? volumeGroup : '']),
);

export function simulateLvs(process: SimProcess): number {
  const { argv } = process;
  const target = argv.at(-1) ?? '';
  const [group = '', name] = target.split('/');
  const columns = (argv[argv.indexOf('--options') + 1] ?? '').split(',');
  const unknown = columns.find((column) => !(column in emptyRow));
  if (unknown !== undefined) return process.fail(5, `  Unrecognised field: ${unknown}`);
  const all = group === volumeGroup ? listRows(process) : [];
  const rows = all.filter((row) => name === undefined || row['lv_name'] === name);
  const errors =
    all.length === 0
      ? [`Volume group "${group}" not found`, `Cannot process volume group ${group}`]
      : [`Failed to find logical volume "${target}"`];
  const log = (rows.length > 0 ? [] : errors).map((message, index) => ({
    log_seq_num: `${index + 1}`,
    log_type: 'error',
    log_message: message,
  }));
  const lv = rows.map((row) => Object.fromEntries(columns.map((column) => [column, row[column]])));
  process.out(JSON.stringify({ report: [{ lv }], log }));
  return rows.length === 0 ? 5 : 0;
}

function listRows({ world, node }: SimProcess): readonly Row[] {
  const pools = world.storages
    .allowedOn(node)
    .filter(({ type }) => type === 'lvmthin')
    .map(({ id }) => {
      const status = getThinPoolStatus(world.storages, id, node);
      return {
        lv_name: id,
        lv_size: String(status.totalBytes),
        data_percent: formatPercent(status.dataPercent),
        metadata_percent: formatPercent(status.metadataPercent),
        lv_health_status: status.health,
        lv_metadata_size: String(status.metadataBytes),
        lv_profile: node.spec.thinProfileThreshold?.[id] === undefined ? '' : id,
      };
    });
  const volumes = listNodeVolumes(world, node, 'lvmthin').flatMap(({ volume, disk }) =>
    [
      ...(volume.missingFor === undefined ? [volume.name] : []),
      ...volume.snapshots.map(({ name }) => formatThinSnapshotName(volume.name, name)),
    ].map((name) => ({
      lv_name: name,
      lv_size: String(disk.bytes),
      data_percent: name === volume.name ? '25.00' : '',
      pool_lv: disk.storage,
    })),
  );
  return [...pools, ...volumes].sort((a, b) => (a.lv_name < b.lv_name ? -1 : 1)).map((row) => ({ ...emptyRow, ...row }));
}

/** LVM prints 100.00 only for a pool that is completely full. */
function formatPercent(percent: number): string {
  return (percent < 100 ? Math.min(percent, 99.99) : 100).toFixed(2);
}
