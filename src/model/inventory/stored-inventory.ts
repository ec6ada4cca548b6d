/** The result of reading the stored inventory. */
import type { Inventory } from './inventory.ts';
import type { QueryResult } from '../query-result.ts';
import type { RichText } from '../text/rich-text.ts';

/** If it is unknown, `explanation` is its `why` with the command marked. */
export type StoredInventory = QueryResult<Inventory> & { readonly explanation?: RichText };
