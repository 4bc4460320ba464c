/** The gateway for P27. The sender address selects the protection, so that one gateway serves all kinds of message. */
import { randomUUID } from 'node:crypto';
import type { NewEvent } from '#consensus/event-log.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { anchorStream, trustAnchorDecider } from '#domain/pki/certificates/trust-anchor.ts';
import type { RuleSet } from '#domain/policy/rule-set.ts';
import { ledgerClient } from '#node/storage/ledger/client.ts';
import type { Gateway } from '../../support/gateway/run-gateway.ts';
import { until } from '../../support/gateway/until.ts';
import { type Made, make } from '../../support/node/formats/crypto/x509/made-certificate.ts';
import { benchGateway, PASS_THROUGH, protectedBy } from './bench-gateway.ts';
import type { Stand } from './growth-cost.ts';
import { countingSink } from './mail-load.ts';
import { arrivalOf, partnerCertificate } from './many-partners.ts';

export const BY_SMIME = 'smime@example.org';
export const BY_OPENPGP = 'openpgp@example.org';

const BATCH = 100;
const BATCHES_AT_ONCE = 10;
const KNOWN_MS = 120_000;

const [SMIME, INCOMING] = protectedBy('smime');
const RULES = [
  { ...SMIME, name: 'S/MIME', when: { sender: BY_SMIME } },
  { ...protectedBy('openpgp')[0], name: 'OpenPGP', when: { sender: BY_OPENPGP } },
  INCOMING,
  ...PASS_THROUGH,
] as RuleSet['rules'];

export async function onStand<T>(measure: (stand: Stand) => Promise<T>): Promise<T> {
  const sink = await countingSink();
  try {
    const gateway = await benchGateway(sink.port, RULES);
    return await measure({ gateway, sink }).finally(gateway.remove);
  } finally {
    await sink.stop();
  }
}

/** Appends the events numbered [from, to). */
export async function record(
  { layout }: Gateway,
  from: number,
  to: number,
  draftOf: (n: number) => NewEvent,
): Promise<void> {
  const ledger = ledgerClient(layout.ledgerSocket);
  for (let n = from; n < to; ) {
    const appended: Promise<unknown>[] = [];
    while (n < to && appended.length < BATCHES_AT_ONCE) {
      const batch = Array.from({ length: Math.min(BATCH, to - n) }, () => draftOf(n++));
      appended.push(ledger.append(batch, 'any'));
    }
    await Promise.all(appended);
  }
  ledger.close();
}

export const byOperator = (): Pick<NewEvent, 'id' | 'atMs' | 'actor' | 'reason'> => ({
  id: randomUUID(),
  atMs: Date.now(),
  actor: 'operator/bench',
  reason: 'bench',
});

/** An external CA that the gateway trusts. */
export async function trustedAuthority(gateway: Gateway): Promise<Made> {
  const at = Date.now();
  const made = make({ name: 'Partners', ca: true, usage: ['keyCertSign'], notBefore: 0, notAfter: at * 2 });
  const { sha256, der, notAfterMs: notAfter } = made.certificate;
  const facts = { sha256, der: toBase64Url(der), subject: 'CN=Partners', notAfter, at };
  const event = encodeEvent(trustAnchorDecider, { type: 'TrustAnchorAdded', ...facts });
  await record(gateway, 0, 1, () => ({ ...byOperator(), stream: anchorStream(sha256), ...event }));
  return made;
}

/** Adds certificates for the external users numbered [from, to). Earlier ones are already known. */
export async function addPartners(gateway: Gateway, issuer: Made, from: number, to: number): Promise<void> {
  const nowMs = Date.now();
  await record(gateway, from, to, (n) => arrivalOf(partnerCertificate(n, issuer, nowMs), nowMs));
  const known = (): Promise<{ total: number }> => gateway.admin.query('certificates.list', { search: '' });
  await until(
    async () => (await known()).total >= to,
    KNOWN_MS,
    () => 'the page does not know all partners',
  );
}
