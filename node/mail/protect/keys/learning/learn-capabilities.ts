/**
 * Records the S/MIME capabilities of an external user's mail client from validly signed messages (RFC 8551 §2.5.2).
 *
 * A command is executed, in the background, only if the read models show that it would change something, which is rare.
 * While the event log is not writable, each announcement is buffered once in the outbox (outbox.ts).
 */

import { randomUUID } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { type Capability, type PartnerCommand, partnerDecider } from '#domain/pki/partners/partner.ts';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { nodeMeta } from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Outbox } from '#node/storage/pending/outbox.ts';

interface LearnPorts extends Pick<MailContext, 'node' | 'models' | 'feed' | 'nowMs' | 'log'> {
  readonly ledger: Pick<LedgerPort, 'head'>;
  readonly outbox: Pick<Outbox, 'record'>;
}

type LearnCommand = Extract<PartnerCommand, { type: 'LearnCapabilities' }>;

/** The caller must have verified that the signature is valid and that the signer is the sender. */
export type CapabilityLearner = (announcement: {
  readonly address: string;
  readonly capabilities: readonly Capability[];
  /** SHA-256 of the signer's certificate. */
  readonly certificate: string;
  readonly signedAtMs: number | null;
}) => Promise<void>;

export const toStoredCapabilities = (algorithms: readonly AlgorithmIdentifier[]): Capability[] =>
  algorithms.map(({ oid, parameters }) => ({
    oid,
    parameters: parameters === null ? null : toBase64Url(parameters),
  }));

export function createCapabilityLearner(ports: LearnPorts): CapabilityLearner {
  const { models, feed, ledger, outbox, node, log, nowMs } = ports;
  const inFlight = new Set<string>();
  /** The announcements in the outbox, by address. Later messages will repeat them. */
  const pending = new Map<string, string>();

  async function record(command: LearnCommand): Promise<void> {
    const meta = nodeMeta(node, randomUUID(), 'announced in a signed message', command.at);
    const result = await outbox.record({ of: 'partner', command, meta });
    const key = addressKey(command.address);
    if (result === 'buffered') pending.set(key, announcementKey(command));
    if (result !== 'recorded') return;
    pending.delete(key);
    await catchUp({ ledger, feed });
  }

  return async ({ address, capabilities, certificate, signedAtMs }) => {
    const key = addressKey(address);
    // Our own users are reached internally. An incoming message with their valid signature is their own mail returning.
    if (inFlight.has(key) || models.users.findDomain(address) !== null) return;
    const at = nowMs();
    const command: LearnCommand = {
      type: 'LearnCapabilities',
      address,
      capabilities,
      certificate,
      signedAt: signedAtMs ?? at,
      at,
    };
    const decision = partnerDecider.decide(command, models.partners.get(address));
    if (decision.kind === 'refused' || decision.events.length === 0) {
      pending.delete(key); // It has been recorded in the meantime.
      return;
    }
    if (pending.get(key) === announcementKey(command)) return;
    inFlight.add(key);
    await record(command)
      .catch((error: Error) =>
        log.warn({ error: error.message }, 'cannot record S/MIME capabilities of an external user'),
      )
      .finally(() => inFlight.delete(key));
  };
}

const announcementKey = ({ capabilities, certificate }: LearnCommand): string =>
  JSON.stringify([capabilities, certificate]);
