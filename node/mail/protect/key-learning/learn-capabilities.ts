/**
 * Remembers what a partner's mail program can read, from mails whose signature is valid (RFC 8551 §2.5.2).
 *
 * A command is executed only when the read models say that it would change something: hardly any mail does. Nobody
 * waits for it. While the log takes no changes it waits in the outbox (outbox.ts), once for each announcement.
 */

import { randomUUID } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { partnerDecider } from '#domain/pki/partners/partner.ts';
import type { SignerAnnouncement } from '#node/mail/protect/pipeline/contracts/discovered-keys.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { catchUp, type ProtectContext } from '../context/context.ts';
import type { Outbox } from '../outbox/outbox.ts';

interface LearnPorts extends Pick<ProtectContext, 'node' | 'models' | 'feed' | 'nowMs' | 'log'> {
  readonly ledger: Pick<LedgerPort, 'head'>;
  readonly outbox: Pick<Outbox, 'record'>;
}

/** Takes what came with a mail; the caller has seen that its signature is valid and its signer the sender. */
export type Learn = (announced: SignerAnnouncement) => void;

export function capabilityLearner({ models, feed, ledger, outbox, node, log, nowMs }: LearnPorts): Learn {
  const inFlight = new Set<string>();
  /** What waits in the outbox, by address: the next mails announce the same. */
  const pending = new Map<string, string>();

  async function record(command: ReturnType<typeof commandOf>): Promise<void> {
    const meta = {
      requestId: randomUUID(),
      actor: `node/${node}`,
      reason: 'announced in a signed mail',
      atMs: command.at,
    };
    const result = await outbox.record({ of: 'partner', command, meta });
    const key = addressKey(command.address);
    if (result === 'waits') pending.set(key, announcedIn(command));
    if (result !== 'recorded') return;
    pending.delete(key);
    await catchUp({ ledger, feed });
  }

  return (announced) => {
    const { address, capabilities } = announced;
    if (capabilities === null) return;
    const key = addressKey(address);
    // People of ours are reached through the inside; a valid signature of theirs from outside is a mail that came back.
    if (inFlight.has(key) || models.people.domainOf(address) !== null) return;
    const command = commandOf({ ...announced, capabilities }, nowMs());
    const decision = partnerDecider.decide(command, models.partners.ofAddress(address));
    if (decision.kind === 'refused' || decision.events.length === 0) {
      pending.delete(key); // It has been recorded since.
      return;
    }
    if (pending.get(key) === announcedIn(command)) return;
    inFlight.add(key);
    record(command)
      .catch((error: Error) =>
        log.warn({ error: error.message }, 'cannot record S/MIME capabilities of an external user'),
      )
      .finally(() => inFlight.delete(key));
  };
}

const announcedIn = ({ capabilities, certificate }: ReturnType<typeof commandOf>): string =>
  JSON.stringify([capabilities, certificate]);

type Capabilities = NonNullable<SignerAnnouncement['capabilities']>;

function commandOf(
  {
    address,
    capabilities,
    certificate,
    signedAtMs,
  }: Omit<SignerAnnouncement, 'capabilities'> & { capabilities: Capabilities },
  at: number,
) {
  return {
    type: 'LearnCapabilities' as const,
    address,
    capabilities: capabilities.map(({ oid, parameters }) => ({
      oid,
      parameters: parameters === null ? null : toBase64Url(parameters),
    })),
    certificate,
    signedAt: signedAtMs ?? at,
    at,
  };
}
