/** Validates the names that a cluster reports for its nodes, because advice puts them into commands without quoting them. */
import { z } from 'zod';

/** A node without a name in corosync.conf goes by its address, which may be an IPv6 address. */
export const memberNameSchema = z.string().regex(/^\w[\w.:-]*$/);
