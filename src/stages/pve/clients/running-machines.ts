/** Reads the machine types with which the VMs of a node were started. Only QEMU knows them, so no file has them. */
import { z } from 'zod';
import { lenientNumberSchema, lenientStringSchema, optionalJsonField, parseJsonOutput } from '../../../clients/core/lenient-json.ts';
import { textQuery, type Query } from '../../../clients/core/query.ts';
import { pveshGetCommand } from '../../../clients/proxmox/pvesh.ts';

const vmListSchema = z.array(z.looseObject({ vmid: lenientNumberSchema, 'running-machine': optionalJsonField(lenientStringSchema) }));

/**
 * Maps VMIDs to machine types such as `pc-q35-10.1+pve0`. A VM is missing if it is stopped or its QEMU does not answer. Source: the recording
 * `pvesh-nodes-qemu-paused-full`.
 */
export function runningMachinesQuery(node: string): Query<Readonly<Record<number, string>>> {
  const command = pveshGetCommand(`/nodes/${node}/qemu`);
  return textQuery({ ...command, argv: [...command.argv, '--full', '1'] }, (stdout, source) =>
    Object.fromEntries(
      parseJsonOutput(vmListSchema, stdout, source).flatMap(({ vmid, 'running-machine': machine }) =>
        machine === undefined ? [] : [[vmid, machine]],
      ),
    ),
  );
}
