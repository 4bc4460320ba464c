/** The recipients that a round still waits for, by their destination. */
import { type Round, recipientAt, waitingOf } from './round.ts';
import { type DestinationSpec, ignoringDemands, type RouteOf } from './routes.ts';

export interface Group {
  readonly spec: DestinationSpec;
  readonly indices: number[];
}

export function groupsOf(round: Round, routeOf: RouteOf): Group[] {
  const groups = new Map<string, Group>();
  for (const index of waitingOf(round)) {
    const { address, comesBack } = recipientAt(round, index);
    const routed = routeOf(address, round.header.envelope.requireTls, comesBack, round.header);
    const spec = round.header.ignoresTlsDemands ? ignoringDemands(routed) : routed;
    const group = groups.get(spec.key) ?? { spec, indices: [] };
    group.indices.push(index);
    groups.set(spec.key, group);
  }
  return [...groups.values()];
}
