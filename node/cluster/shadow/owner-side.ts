/**
 * This gateway as the owner of its spool: copies of its mails elsewhere, and what it may deliver.
 */
import { join } from 'node:path';
import type { z } from 'zod';
import { ask, askInPieces } from './call-gateway.ts';
import { type CopyMaker, copyMaker } from './copy-maker.ts';
import { Drain } from './drain.ts';
import { dropMails } from './drop-messages.ts';
import { type FenceTeller, fenceTeller } from './fence-file.ts';
import { GrantNews } from './grant-notifier.ts';
import { shadowModeOf } from './holder-choice.ts';
import { type HolderNews, holderNews } from './holder-notifier.ts';
import { type KeptOriginals, keptOriginals } from './kept-originals.ts';
import { ownMails } from './local-messages.ts';
import { MailRegistry } from './message-registry.ts';
import { OwnSpool, type OwnSpoolPorts } from './own-spool.ts';
import { readOwnState, writeOwnState } from './own-state.ts';
import { Reconcile } from './reconcile.ts';
import { RestoredSpool } from './restored-spool.ts';
import type { SidePorts } from './shadow-ports.ts';
import {
  adoptedAnswerSchema,
  heldAnswerSchema,
  notClaimedAnswerSchema,
  takeAnswerSchema,
} from './shadow-protocol.ts';
import { writeSpoolPolicy } from './spool-policy.ts';
import { FENCE_MARGIN_MS } from './timing.ts';

export interface OwnerSide {
  readonly registry: MailRegistry;
  readonly news: HolderNews;
  readonly kept: KeptOriginals;
  readonly copies: CopyMaker;
  readonly reconcile: Reconcile;
  readonly ownSpool: OwnSpool;
  readonly fence: FenceTeller;
  readonly drain: Drain;
  readonly restored: RestoredSpool;
  /** Whether 250 waits for a copy; before anything is known it does. */
  readonly mode: () => 'require' | 'prefer' | 'off';
  readonly accepting: () => boolean;
  /** Tells `receive` and `protect` how mails are named and copied. */
  readonly publishPolicy: () => void;
}

/** What the owner's side needs of the holder's. */
export type OfHolder = Pick<OwnSpoolPorts, 'takeOver' | 'keepFrom' | 'onDoubtful'>;

export function ownerSide(ports: SidePorts, ofHolder: OfHolder): OwnerSide {
  const { settings, layout, client, view, nowNs, log } = ports;
  const registry = new MailRegistry(nowNs);
  const epoch = (): number | null => ownSpool.epoch();
  const onDeposed = (now: number, owner: string): void => ownSpool.onDeposed(now, owner);
  const news = holderNews({ client, epoch, onDeposed });
  const mayHold = (node: string): boolean => ownSpool.mayHold(node) && restored.isSettled(node);
  const isMember = (node: string): boolean => view()?.members.some((member) => member.node === node) ?? true;
  const { discard, isDiscarding, owesAnswer } = news;
  const copies = copyMaker({
    client,
    view,
    epoch,
    nowNs,
    mayHold,
    discard,
    isDiscarding,
    owesAnswer,
    onDeposed,
  });
  const grants = new GrantNews(join(layout.shadow, 'grants.json'));
  const heldBy = async (node: string): Promise<string[] | null> => {
    const now = epoch();
    // The question makes void what nobody has adopted: not before it is settled here who has what, and known there.
    if (now === null || ownSpool.isReturning || !restored.isSettled(node)) return null;
    const tell = async (ids: readonly string[]): Promise<boolean> =>
      (await askAdopted(ports, node, 0, now, ids)) !== null;
    if (!(await grants.tell(node, tell)) || epoch() !== now) return null;
    const answer = await ask(client, node, 'held', { epoch: now }, heldAnswerSchema, onDeposed);
    return epoch() === now ? (answer?.ids ?? null) : null;
  };
  const kept = keptOriginals(layout, log);
  const reconcile: Reconcile = new Reconcile({
    ...{ layout, registry, copies, news, kept, view, heldBy, nowNs, log },
    ownSpool: () => ownSpool,
    drain: () => drain,
  });
  const accepting = (): boolean => !drain.isDraining && !view()?.superseded;
  const mode = (): 'require' | 'prefer' | 'off' => {
    const known = view();
    return known === null ? 'require' : shadowModeOf(settings.spool.shadow, known);
  };
  let told = '';
  const publishPolicy = (): void => {
    const self = view()?.self;
    if (self === undefined) return;
    const naming = { node: self, epoch: ownSpool.namingEpoch() };
    const policy = { v: 1, ...naming, shadow: mode(), accepting: accepting() } as const;
    if (JSON.stringify(policy) === told) return;
    writeSpoolPolicy(layout.spoolPolicy, policy);
    told = JSON.stringify(policy);
  };
  const fence = fenceTeller(layout.sendFence, ports.bootId);
  const ownSpool: OwnSpool = ownSpoolOf(ports, {
    fence,
    news,
    registry,
    reconcile,
    mode,
    publishPolicy,
    onDeposed,
    grants,
    isMember,
    ...ofHolder,
  });
  const drain: Drain = new Drain({
    layout,
    registry,
    news,
    askTake: (holder, ids) => askTake(ports, holder, epoch(), ids, onDeposed),
    askHeirs: (holder, ids) => askTakenOver(ports, holder, Number.MAX_SAFE_INTEGER, ids),
    compareSoon: () => reconcile.compareSoon(),
    async letGo(ids) {
      await ownSpool.letGo(ids);
      reconcile.handedOver(ids);
    },
    onDoubtful: ofHolder.onDoubtful,
    lacksOriginal: (id) => reconcile.lacksOriginal(id),
    canCopy: () => copies.canCopy(),
    copiesOff: () => mode() === 'off',
    isMember,
    nameOf: (node) => view()?.members.find((member) => member.node === node)?.name ?? node,
    onChange: publishPolicy,
    log,
  });
  const restored: RestoredSpool = new RestoredSpool({
    layout,
    view,
    log,
    async askHeld(node) {
      if (epoch() === null) return null;
      const answer = await ask(client, node, 'held/all', { epoch: epoch() }, heldAnswerSchema, onDeposed);
      return answer?.ids ?? null;
    },
    askTake: (node, ids) => askInPieces(ids, (piece) => askTake(ports, node, epoch(), piece, onDeposed)),
    onSettled: () => reconcile.compareSoon(),
  });
  return {
    registry,
    news,
    kept,
    copies,
    reconcile,
    ownSpool,
    fence,
    drain,
    restored,
    mode,
    accepting,
    publishPolicy,
  };
}

async function askTake(
  { client }: SidePorts,
  holder: string,
  epoch: number | null,
  ids: readonly string[],
  onDeposed: (epoch: number, owner: string) => void,
): Promise<readonly string[] | null> {
  if (epoch === null) return null;
  return (await ask(client, holder, 'take', { epoch, ids }, takeAnswerSchema, onDeposed))?.taken ?? null;
}

/** Null until every other gateway has answered. */
async function askTakenOver(
  { client, view }: SidePorts,
  of: string,
  since: number,
  ids: readonly string[],
): Promise<string[] | null> {
  const { members = [], self } = view() ?? {};
  const others = members.filter(({ node, role }) => node !== self && role !== 'witness');
  if (others.some(({ alive }) => !alive)) return null;
  const answers = await Promise.all(
    others.map(({ node }) =>
      askInPieces(ids, async (piece) => {
        const answer = await ask(client, node, 'taken-over', { of, since, ids: piece }, takeAnswerSchema);
        return answer?.taken ?? null;
      }),
    ),
  );
  return answers.includes(null) ? null : [...new Set(answers.flatMap((taken) => taken ?? []))];
}

/** What became of own mails while this gateway was away; null: not answered. */
async function askAdopted(
  { client }: SidePorts,
  node: string,
  since: number,
  epoch: number,
  ids: readonly string[],
): Promise<z.infer<typeof adoptedAnswerSchema> | null> {
  const answers = await askInPieces(ids, async (piece) => {
    const answer = await ask(client, node, 'adopted', { since, epoch, ids: piece }, adoptedAnswerSchema);
    return answer && [answer];
  });
  if (answers === null) return null;
  return {
    ids: answers.flatMap((answer) => answer.ids),
    claimants: [...new Set(answers.flatMap((answer) => answer.claimants))],
    granted: answers.flatMap((answer) => answer.granted),
  };
}

function ownSpoolOf(
  side: SidePorts,
  parts: Pick<OwnerSide, 'news' | 'registry' | 'reconcile' | 'fence' | 'mode' | 'publishPolicy'> &
    OfHolder & {
      onDeposed: (epoch: number, owner: string) => void;
      grants: GrantNews;
      isMember: (node: string) => boolean;
    },
): OwnSpool {
  const { settings, layout, client, cluster, nowNs, log } = side;
  const statePath = join(layout.shadow, 'own.json');
  const { leaseTtlMs } = settings.cluster;
  return new OwnSpool({
    cluster,
    registry: parts.registry,
    registryComplete: () => parts.reconcile.complete,
    mayBeHeld: (id) => parts.reconcile.mayBeHeld(id),
    untold: () => parts.news.untold().filter(parts.isMember), // Who has left can claim nothing.
    nowNs,
    nowMs: Date.now,
    leaseTtlMs,
    // A third of a short lease, or nothing would be left of it between two renewals.
    marginMs: Math.min(FENCE_MARGIN_MS, Math.floor(leaseTtlMs / 3)),
    graceMs: settings.spool.selfFenceGraceMs,
    load: () => readOwnState(statePath),
    save: (state) => writeOwnState(statePath, state),
    publishFence: parts.fence.publish,
    askPromise: async (node, epoch, forMs) => {
      const question = { epoch, forMs };
      const answer = await ask(
        client,
        node,
        'not-claimed',
        question,
        notClaimedAnswerSchema,
        parts.onDeposed,
      );
      return answer?.promised ?? null;
    },
    async askAdopted(node, since, epoch, ids) {
      const answer = await askAdopted(side, node, since, epoch, ids);
      if (answer !== null) parts.grants.note(answer.granted);
      return answer;
    },
    askTakenOver: (of, since, ids) => askTakenOver(side, of, since, ids),
    mailsOnDisk: async () => {
      const { live, kept } = await ownMails(layout);
      return [...new Set([...live, ...kept])];
    },
    dropMails: async (ids) => dropMails(layout, new Set(ids), 'cluster', Date.now()),
    takeOver: parts.takeOver,
    keepFrom: parts.keepFrom,
    onDoubtful: parts.onDoubtful,
    onReturned: () => parts.reconcile.begin(),
    copiesOff: () => parts.mode() === 'off',
    onEpoch: parts.publishPolicy,
    log,
  });
}
