/** This gateway as a holder: stores copies, serves their owners, and takes over when an owner fails. */
import { randomUUID } from 'node:crypto';
import type { PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import { loadOperatorActions } from '../owner/operator-actions.ts';
import { callGateway, callInBatches } from '../protocol/call-gateway.ts';
import type { SidePorts } from '../protocol/shadow-ports.ts';
import { Adoption, type AdoptionPorts } from './adoption.ts';
import { type CopyRoutesPorts, copyRoutes } from './copy-routes.ts';
import { CopyStore } from './copy-store.ts';
import { OwnerJournal } from './owner-journal.ts';
import { loadRecordedHolds } from './recorded-holds.ts';
import { StandbyTakeover, type StandbyTakeoverPorts } from './standby-takeover.ts';
import { Takeover } from './takeover.ts';
import { createTakeoverPromises } from './takeover-promises.ts';

export interface HolderSide {
  readonly store: CopyStore;
  readonly takeover: Takeover;
  readonly standby: StandbyTakeover;
  readonly getOwnerJournal: (owner: string) => OwnerJournal;
  readonly routes: readonly PeerRoute[];
  sweepJournals(): Promise<void>;
  stop(): Promise<void>;
}

/** What the holder side needs from the owner side. */
type OwnerCallbacks = Pick<AdoptionPorts, 'admit' | 'onAdopting'> &
  Pick<CopyRoutesPorts, 'isInLocalSpool' | 'owns' | 'onRestored'> &
  Pick<StandbyTakeoverPorts, 'getMessageStates' | 'settledEpoch'> & {
    readonly relinquish: (ids: readonly string[]) => Promise<void>;
  };

export function createHolderSide(
  ports: SidePorts,
  { admit, onAdopting, getMessageStates, settledEpoch, relinquish, ...ownerCallbacks }: OwnerCallbacks,
): HolderSide {
  const { settings, layout, log, cluster, client, view, nowNs, bootId } = ports;
  const store = new CopyStore(layout.shadow, settings.receive.freeBytesMin);
  const journals = new Map<string, OwnerJournal>();
  const getOwnerJournal = (owner: string): OwnerJournal => {
    const journal = journals.get(owner) ?? new OwnerJournal(store.ownerFolder(owner));
    journals.set(owner, journal);
    return journal;
  };
  const self = (): string => view()?.self ?? '';
  const adoption = new Adoption({
    layout,
    self,
    store,
    getOwnerJournal,
    requestGrant: createGrantRequester(client),
    admit,
    getOperatorActions: (id) => loadOperatorActions(ports.ledger, id),
    getRecordedHolds: (id) => loadRecordedHolds(ports.ledger, id),
    onAdopting,
    log,
  });
  const promises = createTakeoverPromises({
    ownerFolder: (owner) => store.ownerFolder(owner),
    bootId,
    nowNs,
  });
  const recordPreviousClaimant = (owner: string, epoch: number, previousClaimant: string): Promise<void> =>
    getOwnerJournal(owner).recordClaim(epoch, previousClaimant);
  const takeover = new Takeover({
    cluster,
    store,
    promises,
    adopt: (owner, epoch, state) => adoption.adopt(owner, epoch, state),
    recordPreviousClaimant,
    log,
  });
  const standby = new StandbyTakeover({
    view,
    nowNs,
    getOwnerJournal,
    getMessageStates,
    settledEpoch,
    log,
    takeoverAfterMs: () => settings.cluster.takeoverAfterMs,
    nowMs: Date.now,
    listCopyIds: (owner) => [...new Set(store.listEpochs(owner).flatMap(({ ids }) => [...ids]))],
    canClaim: promises.canClaim,
    adopt: (owner, ids) => adoption.adoptByIds(owner, ids),
    async returnToOwner(owner, ids) {
      await relinquish(ids);
      await store.discard(owner, ids);
    },
    isOutdated: (owner, epoch) => takeover.findNewerClaim(owner, epoch) !== null,
    newRoundId: randomUUID,
  });
  return {
    store,
    takeover,
    standby,
    getOwnerJournal,
    routes: copyRoutes({
      self,
      store,
      getOwnerJournal,
      takeover,
      standby,
      promises,
      adoption,
      ...ownerCallbacks,
    }),
    async sweepJournals() {
      for (const owner of store.ownersOnDisk()) getOwnerJournal(owner).sweep((id) => store.has(owner, id));
    },
    async stop() {
      await standby.close();
      await adoption.close();
      for (const journal of journals.values()) await journal.close();
      await store.close();
    },
  };
}

/** Requests grants in batches, and combines the responses. The result is null if one of them is missing. */
function createGrantRequester(client: SidePorts['client']): AdoptionPorts['requestGrant'] {
  return async (claimant, owner, epoch, ids, copyEpoch) => {
    const grants = await callInBatches(ids, async (chunk) => {
      const query = { of: owner, epoch, ids: chunk };
      const response = await callGateway(client, claimant, 'grant', query, { segment: copyEpoch });
      return response && [response];
    });
    return (
      grants && {
        granted: grants.flatMap((grant) => grant.granted),
        taken: grants.flatMap((grant) => grant.taken),
      }
    );
  };
}
