/**
 * Merges the private keys of users and domains, with their certificates. Each goes through the rule for keys that were made
 * offline, and is then recorded as retired and without its assignment, so that it only decrypts.
 */
import { hash } from 'node:crypto';
import type { NewEvent } from '#consensus/event-log.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { encodeEvent, foldStream } from '#domain/kernel/decider.ts';
import { hasSuccessor, type KeyDetails, keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { type UserEvent, userDecider, userStream } from '#domain/users/user.ts';
import { keyMergeRule } from '#node/mail/offline/merge-keys.ts';
import type { DivergedEvent } from '#node/storage/ledger/diverged-events.ts';
import { copyCertificate, type DivergedCertificate } from './merge-certificates.ts';
import type { MergeContext, MergeItem } from './merge-context.ts';

export async function planPrivateKeys(
  context: MergeContext,
  certificates: readonly DivergedCertificate[],
): Promise<MergeItem[]> {
  const byPublicKey = Map.groupBy(certificates, ({ facts }) => facts.publicKeySha256);
  const items: MergeItem[] = [];
  for (const [stream, events] of context.streams) {
    const first = events[0]!;
    if (!stream.startsWith(keyStream('')) || first.version !== 1 || first.isErased) continue;
    const key = foldStream(keyRecordDecider, events);
    if (key.status === 'absent' || key.facts.owner.kind !== 'person' || hasSuccessor(key)) continue;
    const { facts } = key;
    if (stream !== keyStream(facts.keyId)) continue; // A mismatched key ID would give the owner access to another key.
    const { address } = key.facts.owner;
    const isMerged = await context.isRecorded(first);
    // Both sides may have imported it, or merged it from the same offline journal.
    const isKnown =
      (await context.log.read(stream)).length > 0 ||
      context.deps.models.ownKeys
        .listByAddress(address)
        .some((own) => own.facts.publicKey === facts.publicKey);
    if (isKnown && !isMerged) continue;
    const keyCertificates = byPublicKey.get(hash('sha256', fromBase64Url(facts.publicKey))) ?? [];
    items.push({
      kind: 'private-key',
      sources: [first, ...keyCertificates.map(({ event }) => event)],
      state: isMerged ? 'merged' : 'pending',
      apply: () => mergeKey(context, first, { ...facts, address }, keyCertificates),
    });
  }
  return items;
}

async function mergeKey(
  context: MergeContext,
  source: DivergedEvent,
  { address, ...facts }: KeyDetails & { readonly address: string },
  certificates: readonly DivergedCertificate[],
): Promise<void> {
  const at = source.atMs;
  const stream = userStream(address);
  const assignment = context.copy(
    source,
    { stream, ...encodeEvent(userDecider, toAssignment(facts, at)) },
    1,
  );
  const recovered = context.copy(source, encodeEvent(keyRecordDecider, { type: 'KeyRecovered', at }), 2);
  const copies: NewEvent[] = [];
  const isMerged = await context.isRecorded(source);
  // A key with several owners has a record for each, and the first brings the certificates.
  for (const certificate of certificates)
    if (isMerged || !(await context.isRecorded(certificate.event)))
      copies.push(...(await copyCertificate(context, certificate)));
  const rule = keyMergeRule(context.deps);
  await context.applyRule(
    {
      ...rule,
      merge: async (change, log) =>
        (await rule.merge(change, log)).filter((event) => event.stream !== stream),
    },
    [assignment, copyKey(context, source, facts), recovered, ...copies],
  );
}

/** The first event of a key. One that was moved into an HSM is recorded as if it had been made there. */
export function copyKey(context: MergeContext, source: DivergedEvent, facts: KeyDetails): NewEvent {
  if (!facts.resident) return context.copy(source);
  const { secret: _, secretErased: __, ...details } = facts;
  const imported = source.kind === 'KeyImported' && { imported: true as const };
  return context.copy(
    source,
    encodeEvent(keyRecordDecider, { type: 'KeyGenerated', ...details, ...imported, at: source.atMs }),
  );
}

/** An event that gives the merge rule the key's owner and technology. It is never recorded. */
function toAssignment({ keyId, fingerprint, technology }: KeyDetails, at: number): UserEvent {
  if (technology === 'openpgp')
    return {
      type: 'PersonEquippedWithOpenPgp',
      openPgp: { keyId, fingerprint: fingerprint ?? '', notAfter: null },
      at,
    };
  const key = { keyId, certificate: '' };
  return { type: 'PersonEquippedWithSmime', smime: { signature: key, encryption: key, notAfter: at }, at };
}
