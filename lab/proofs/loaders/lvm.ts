/**
 * This file builds an LVM physical volume with one logical volume in memory, because LVM's own tools need a block device. The
 * parts that GRUB reads follow the format shown by `man lvmsystemid` and `vgcfgbackup`. The checksums are zero, because GRUB
 * ignores them.
 */

const mib = 1024 * 1024;
const sector = 512;
const metadataAt = 4096;
const dataAt = mib;
const extentBytes = 4 * mib;

/**
 * Returns the bytes of the physical volume.
 *
 * @param inside The file system image to store in the logical volume.
 */
export function buildLvmPhysicalVolume(inside: Uint8Array): Buffer {
  const extents = Math.ceil(inside.length / extentBytes);
  const bytes = Buffer.alloc(dataAt + (extents + 1) * extentBytes);
  bytes.write('LABELONE', sector, 'latin1');
  bytes.writeBigUInt64LE(1n, sector + 8);
  bytes.writeUInt32LE(32, sector + 20);
  bytes.write('LVM2 001', sector + 24, 'latin1');
  const header = sector + 32;
  bytes.write(buildUuid(1), header, 'latin1');
  bytes.writeBigUInt64LE(BigInt(bytes.length), header + 32);
  // These are the lists of data areas and metadata areas. Each list ends with an empty entry.
  bytes.writeBigUInt64LE(BigInt(dataAt), header + 40);
  bytes.writeBigUInt64LE(BigInt(metadataAt), header + 72);
  bytes.writeBigUInt64LE(BigInt(dataAt - metadataAt), header + 80);
  const text = formatMetadata(extents, bytes.length);
  bytes.write(' LVM2 x[5A%r0N*>', metadataAt + 4, 'latin1');
  bytes.writeUInt32LE(1, metadataAt + 20);
  bytes.writeBigUInt64LE(BigInt(metadataAt), metadataAt + 24);
  bytes.writeBigUInt64LE(BigInt(dataAt - metadataAt), metadataAt + 32);
  bytes.writeBigUInt64LE(BigInt(sector), metadataAt + 40);
  bytes.writeBigUInt64LE(BigInt(text.length + 1), metadataAt + 48);
  bytes.write(text, metadataAt + sector, 'latin1');
  bytes.set(inside, dataAt);
  return bytes;
}

function buildUuid(seed: number): string {
  return Array.from({ length: 32 }, (_, position) => String.fromCharCode(97 + ((position * 7 + seed) % 26))).join('');
}

function formatUuid(id: string): string {
  return [0, 6, 10, 14, 18, 22, 26].map((from, position, all) => id.slice(from, all[position + 1])).join('-');
}

function formatMetadata(extents: number, size: number): string {
  return `pve {
id = "${formatUuid(buildUuid(2))}"
seqno = 1
format = "lvm2"
status = ["RESIZEABLE", "READ", "WRITE"]
flags = []
extent_size = ${extentBytes / sector}
max_lv = 0
max_pv = 0
metadata_copies = 0

physical_volumes {

pv0 {
id = "${formatUuid(buildUuid(1))}"
device = "/dev/vda2"

status = ["ALLOCATABLE"]
flags = []
dev_size = ${size / sector}
pe_start = ${dataAt / sector}
pe_count = ${extents}
}
}

logical_volumes {

root {
id = "${formatUuid(buildUuid(3))}"
status = ["READ", "WRITE", "VISIBLE"]
flags = []
segment_count = 1

segment1 {
start_extent = 0
extent_count = ${extents}

type = "striped"
stripe_count = 1

stripes = [
"pv0", 0
]
}
}
}

}
contents = "Text Format Volume Group"
version = 1
description = ""
creation_host = "lab"
creation_time = 1
`;
}
