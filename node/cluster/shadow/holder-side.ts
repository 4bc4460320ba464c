/** This gateway as a holder: stores copies, serves their owners, and takes over when an owner fails. */
import { randomUUID } from 'node:crypto';
import type { PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import { type AdoptionPorts, adoption } from './adoption.ts';
import { callGateway, callInBatches } from './call-gateway.ts';
import { type CopyRoutesPorts, copyRoutes } from './copy-routes.ts';
import { CopyStore } from './copy-store.ts';
import { operatorActions } from './operator-actions.ts';
import { OwnerNotes } from './owner-notes.ts';
import { takeoverPromises } from './promises.ts';
import type { SidePorts } from './shadow-ports.ts';
import { StandbyTakeover, type StandbyTakeoverPorts } from './standby-takeover.ts';
import { Takeover } from './takeover.ts';

export interface HolderSide {
  readonly store: CopyStore;
  readonly takeover: Takeover;
  readonly standby: StandbyTakeover;
  readonly notesOf: (owner: string) => OwnerNotes;
  readonly routes: readonly PeerRoute[];
  sweepNotes(): Promise<void>;
  stop(): Promise<void>;
}

/** What the holder side needs from the owner side. */
type OwnerCallbacks = Pick<AdoptionPorts, 'admit' | 'onAdopting'> &
  Pick<CopyRoutesPorts, 'isHere' | 'owns' | 'onRestored'> &
  Pick<StandbyTakeoverPorts, 'statesOf' | 'settledEpoch'> & {
    readonly relinquish: (ids: readonly string[]) => Promise<void>;
  };

export function holderSide(
  ports: SidePorts,
  { admit, onAdopting, statesOf, settledEpoch, relinquish, ...ownerCallbacks }: OwnerCallbacks,
): HolderSide {
  const { settings, layout, log, cluster, client, view, nowNs, bootId } = ports;
  const store = new CopyStore(layout.shadow, settings.receive.freeBytesMin);
  const notes = new Map<string, OwnerNotes>();
  const notesOf = (owner: string): OwnerNotes => {
    const known = notes.get(owner) ?? new OwnerNotes(store.folderOf(owner));
    notes.set(owner, known);
    return known;
  };
  const self = (): string => view()?.self ?? '';
  const adopting = adoption({
    layout,
    self,
    store,
    notesOf,
    async requestGrant(claimant, owner, epoch, ids, copyEpoch) {
      const chunks = await callInBatches(ids, async (chunk) => {
        const query = { of: owner, epoch, ids: chunk };
        const response = await callGateway(client, claimant, 'grant', query, { segment: copyEpoch });
        return response && [response];
      });
      return (
        chunks && { granted: chunks.flatMap((one) => one.granted), taken: chunks.flatMap((one) => one.taken) }
      );
    },
    admit,
    actsOn: (id) => operatorActions(ports.ledger, id),
    onAdopting,
    log,
  });
  const promises = takeoverPromises({ folderOf: (owner) => store.folderOf(owner), bootId, nowNs });
  const onFollowed = (owner: string, epoch: number, before: string): Promise<void> =>
    notesOf(owner).noteClaim(epoch, before);
  const takeover = new Takeover({ cluster, store, promises, adopt: adopting.adopt, onFollowed, log });
  const standby = new StandbyTakeover({
    ...{ view, nowNs, notesOf, statesOf, settledEpoch, log },
    afterMs: () => settings.cluster.takeoverAfterMs,
    nowMs: Date.now,
    copiesOf: (owner) => [...new Set(store.epochsOf(owner).flatMap(({ ids }) => [...ids]))],
    mayClaim: promises.mayClaim,
    take: adopting.take,
    async giveBack(owner, ids) {
      await relinquish(ids);
      await store.discard(owner, ids);
    },
    isOutdated: (owner, epoch) => takeover.refusalOf(owner, epoch) !== null,
    newRound: randomUUID,
  });
  return {
    store,
    takeover,
    standby,
    notesOf,
    routes: copyRoutes({
      self,
      store,
      notesOf,
      takeover,
      standby,
      promises,
      adoption: adopting,
      ...ownerCallbacks,
    }),
    async sweepNotes() {
      for (const owner of store.ownersOnDisk()) notesOf(owner).sweep((id) => store.has(owner, id));
    },
    async stop() {
      await standby.close();
      await adopting.close();
      for (const one of notes.values()) await one.close();
      await store.close();
    },
  };
}
