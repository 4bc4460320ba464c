/** Merges the intermediate CAs that only the diverged events have. They sign CRLs, and issue no more certificates. */
import type { NewEvent } from '#consensus/event-log.ts';
import { decodeEvent, encodeEvent, foldStream } from '#domain/kernel/decider.ts';
import {
  type CaDetails,
  type CaEvent,
  type CaPurpose,
  caDecider,
  caStream,
  ROOT_CA_ID,
} from '#domain/pki/certificates/certificate-authority.ts';
import { ISSUING_STREAM, issuingDecider } from '#domain/pki/certificates/issuing.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { readCa, readIssuingCas } from '#node/pki/ca/own-ca.ts';
import type { DivergedEvent } from '#node/storage/ledger/diverged-events.ts';
import type { DivergedCertificate } from './merge-certificates.ts';
import type { MergeContext, MergeItem } from './merge-context.ts';
import { copyKey } from './merge-private-keys.ts';

export async function planCas(
  context: MergeContext,
  certificates: readonly DivergedCertificate[],
): Promise<MergeItem[]> {
  const created = context.divergence.events.filter(({ kind }) => kind === 'AuthorityCreated');
  const items: MergeItem[] = [];
  let hasOtherRoot = false;
  for (const event of created) {
    const facts = decodeEvent<CaEvent>(caDecider, event);
    if (facts.type !== 'AuthorityCreated' || event.stream !== caStream(facts.authorityId)) continue;
    const { authorityId, purpose, sha256 } = facts;
    const existing = await readCa(context.deps, authorityId);
    const certificate = certificates.find(
      (candidate) => candidate.facts.sha256 === sha256 && candidate.facts.usages.includes('ca'),
    )?.event;
    const sources = certificate ? [event, certificate] : [event];
    const { requests } = (await readIssuingCas(context.deps)).state;
    // The id is part of the CRL's URL, so it cannot be changed.
    const isTaken =
      existing !== null ||
      requests.some((request) => request.authorityId === authorityId && request.keyId !== facts.keyId);
    const item = { kind: 'ca', sources, apply: async () => {} } as const;
    if (existing?.facts.sha256 === sha256) items.push({ ...item, state: 'merged' });
    else if (isTaken || hasOtherRoot || purpose === undefined) {
      hasOtherRoot ||= authorityId === ROOT_CA_ID;
      items.push({ ...item, state: 'conflict' });
    } else
      items.push({
        ...item,
        state: 'pending',
        apply: () => mergeCa(context, sources, { ...facts, purpose }),
      });
  }
  return items;
}

async function mergeCa(
  context: MergeContext,
  sources: readonly DivergedEvent[],
  { authorityId, purpose, keyId }: CaDetails & { readonly purpose: CaPurpose },
): Promise<void> {
  const source = sources[0]!;
  const events = sources.map((event) => context.copy(event));
  // The key of a CA that waited for its certificate may be older than the divergence.
  const keyEvents = context.streams.get(keyStream(keyId)) ?? [];
  const key = foldStream(keyRecordDecider, keyEvents);
  const isNew = (await context.log.read(keyStream(keyId))).length === 0;
  if (isNew && key.status !== 'absent' && key.facts.owner.kind === 'authority')
    events.push(copyKey(context, keyEvents[0]!, key.facts));
  const createChoiceEvent = (id: string, step: number): NewEvent => {
    const chosen = { type: 'IssuingAuthorityChosen', purpose, authorityId: id, at: source.atMs } as const;
    return context.copy(source, { stream: ISSUING_STREAM, ...encodeEvent(issuingDecider, chosen) }, step);
  };
  // Only a CA that has once been chosen issues CRLs. The current one takes over again in the same batch.
  await context.applyRule(
    {
      merge: async (change) => [
        ...change,
        createChoiceEvent((await readIssuingCas(context.deps)).state[purpose], 2),
      ],
    },
    [createChoiceEvent(authorityId, 1), ...events],
  );
}
