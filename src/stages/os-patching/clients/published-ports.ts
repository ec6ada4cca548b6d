/** Lists the TCP ports that Docker's containers publish. Source: `man docker-ps`. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { textQuery, type Query } from '../../../clients/core/query.ts';

export interface PublishedPort {
  readonly port: number;
  readonly containerPort: number;
}

/** A longer range belongs to a media or game server. */
const maxRangeLength = 8;

/** Docker joins neighbouring ports, as in `0.0.0.0:80-81->80-81/tcp`. */
export const publishedPortsQuery: Query<readonly PublishedPort[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'docker', 'ps', '--format', '{{.Ports}}'),
  (text) =>
    [...text.matchAll(/:(\d{1,5})(?:-(\d{1,5}))?->(\d{1,5})(?:-\d{1,5})?\/tcp/g)].flatMap(([, first, last = first, inside]) => {
      const length = Number(last) - Number(first) + 1;
      return Array.from({ length: length > maxRangeLength ? 0 : length }, (_, index) => ({
        port: Number(first) + index,
        containerPort: Number(inside) + index,
      }));
    }),
);
