/**
 * Keeps the OpenPGP key that came with a partner's mail, untrusted: an operator decides whether it is used. A newer copy of
 * a known key prolongs or revokes it, but binds it to no further address (domain/pki/keys/partner-key.ts).
 */

import { randomUUID } from 'node:crypto';
import { partnerKeyDecider } from '#domain/pki/keys/partner-key.ts';
import type { SentKey } from '#node/mail/protect/pipeline/contracts/discovered-keys.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import type { KnownPartnerKey } from '#projections/partner-keys.ts';
import type { ProtectContext } from '../context/context.ts';
import type { Outbox } from '../outbox/outbox.ts';
import { importReason, type PendingKeys } from './pending-keys.ts';

/** Anybody can make keys and sign with them: beyond this many that nobody decided about, the log takes no more. */
const UNDECIDED_MAX = 500;
/** The same for keys of unsigned mail, which costs a stranger even less: signed mail still gets through. */
const UNSIGNED_MAX = 100;

const UPDATE_MS = 86_400_000; // People prolong a key once a year.
const UPDATES_MAX = 10_000; // Partners who prolong theirs on one day, many times over.

interface ImportKeyPorts extends Pick<ProtectContext, 'node' | 'models' | 'nowMs' | 'log'> {
  readonly outbox: Pick<Outbox, 'record'>;
  readonly keeping: PendingKeys;
}

/** The caller has seen that the key names the address, and that its owner made all that is new in it. */
export type ImportOpenPgpKey = (sent: SentKey) => void;

export function openPgpKeyImporter({
  models,
  outbox,
  keeping,
  node,
  log,
  nowMs,
}: ImportKeyPorts): ImportOpenPgpKey {
  const updatedAtMs = boundedCache<number>(UPDATES_MAX);
  const undecided = (): number => {
    let count = 0;
    for (const { status } of models.partnerKeys.all()) if (status === 'untrusted') count += 1;
    return count;
  };

  /** Why a key that is not known is left where it is; null: it is kept. */
  function skipReason({ address, signed, sentAtMs, revoked, facts }: SentKey): string | null {
    const { usages } = facts;
    if (revoked || usages.length === 0 || (!signed && !usages.includes('encrypt')))
      return 'the key is revoked or unusable';
    const known = models.partnerKeys.ofAddress(address);
    if (known.some(({ importedAtMs }) => importedAtMs > sentAtMs))
      return 'a later message contained another key';
    // Whoever signs with a key has it; of others the first one is enough to ask an operator about.
    if (!signed && known.length > 0) return 'another key is known';
    return undecided() >= (signed ? UNDECIDED_MAX : UNSIGNED_MAX)
      ? 'too many keys are awaiting review'
      : null;
  }

  /** The same of a newer copy. Its owner can make one with each mail, and each is an event with the whole key. */
  function skipUpdateReason(
    { status, fingerprint }: KnownPartnerKey,
    revoked: boolean,
    at: number,
  ): string | null {
    if (revoked) return null;
    if (status === 'untrusted') return 'the key is awaiting review';
    const before = updatedAtMs.get(fingerprint) ?? Number.NEGATIVE_INFINITY;
    return at - before < UPDATE_MS ? 'the key was already updated today' : null;
  }

  return (sent) => {
    const { address, fingerprint, origin, signed, facts, revoked, mail } = sent;
    if (keeping.has(fingerprint) || models.people.domainOf(address) !== null) return;
    const at = nowMs();
    const known = models.partnerKeys.get(fingerprint);
    const why = known ? skipUpdateReason(known, revoked, at) : skipReason(sent);
    if (why !== null) {
      log.info({ address, fingerprint, why }, 'OpenPGP key from a message not imported');
      return;
    }
    const command = { type: 'ImportPartnerKey', fingerprint, origin, ...facts, revoked, at } as const;
    const decision = partnerKeyDecider.decide(command, known ?? partnerKeyDecider.zero);
    if (decision.kind === 'refused' || decision.events.length === 0) return;
    const reason = importReason(mail, signed ? 'with the signed mail' : 'with the mail');
    const meta = { requestId: randomUUID(), actor: `node/${node}`, reason, atMs: at };
    updatedAtMs.set(fingerprint, at);
    const pending = outbox
      .record({ of: 'partner-key', command, meta })
      .then(() => {})
      .catch((error: Error) => log.warn({ error: error.message }, 'OpenPGP key from a message not imported'))
      .finally(() => keeping.delete(fingerprint));
    keeping.set(fingerprint, pending);
  };
}
