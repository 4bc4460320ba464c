/** Two running gateways as partners: each signs with its domain key and encrypts to the other's. No user has keys. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';

interface Side {
  readonly gateway: Gateway;
  readonly domain: string;
  readonly user: string;
}
type Technology = 'smime' | 'openpgp';

let ownSide: Side;
let partnerSide: Side;

async function startSide(domain: string, user: string): Promise<Side> {
  const gateway = await runGateway();
  await addOurDomain(gateway, domain);
  const state = await gateway.admin.query<{ version: number; published: { book: RuleSet } }>('policy.state');
  const { book } = state.published;
  const outgoing = book.rules.find(({ name }) => name === 'Outgoing');
  for (const action of outgoing?.passes[0]?.actions ?? [])
    if (action.do === 'sign') Object.assign(action, { as: 'domain' });
  await gateway.admin.mutate('policy.saveDraft', { book, version: state.version });
  const { version } = await gateway.admin.query<{ version: number }>('policy.state');
  await gateway.admin.mutate('policy.publish', { version, reason: 'test' });
  return { gateway, domain, user };
}

/** The administrators exchange the public keys and assign them. */
async function sharePublicKey(from: Side, to: Side, technology: Technology): Promise<void> {
  const request = { address: from.domain, technology, reason: 'test' };
  const [id] = await from.gateway.admin.mutate<string[]>('certificates.createKeys', request);
  const format = technology === 'smime' ? 'pem' : 'openpgp-binary';
  const { base64 } = await from.gateway.admin.query<{ base64: string }>('certificates.export', {
    id,
    format,
  });
  const file = { fileName: 'domain.key', base64, password: '', reason: 'test' };
  const report = await to.gateway.admin.mutate<ImportReport>('certificates.import', file);
  assert.equal(report.entries[0]?.id, id, JSON.stringify(report));
  await to.gateway.admin.mutate('certificates.assign', { id, to: from.domain, reason: 'compared' });
}

// New gateways for each test: with keys of both kinds, the rules would always choose S/MIME.
beforeEach(async () => {
  ownSide = await startSide('example.org', 'alice@example.org');
  partnerSide = await startSide('partner.example', 'bob@partner.example');
});
afterEach(async () => {
  await ownSide?.gateway.remove();
  await partnerSide?.gateway.remove();
});

describe('two partner gateways', () => {
  const exchange = async (from: Side, to: Side, technology: Technology): Promise<void> => {
    await sharePublicKey(from, to, technology);
    await sharePublicKey(to, from, technology);
    const text = `${technology} from ${from.domain}`;
    const header = `From: ${from.user}\r\nTo: ${to.user}\r\nSubject: plans`;
    const mail = `${header}\r\nContent-Type: text/plain\r\n\r\n${text}\r\n`;
    await submit(from.gateway.insidePort, { from: from.user, to: [to.user], mail });
    const outgoing = await from.gateway.arrival(to.user);
    assert.ok(!outgoing.text.includes(text));
    assert.match(
      outgoing.text,
      technology === 'smime' ? /application\/pkcs7-mime/ : /application\/pgp-encrypted/,
    );
    await submit(to.gateway.outsidePort, { from: from.user, to: [to.user], mail: outgoing.raw });
    const { text: shown } = await to.gateway.arrival(to.user);
    assert.match(shown, new RegExp(text));
    assert.match(shown.replace(/\r\n /g, ' '), /status=decrypted-by-gateway; signature=gateway/);
    assert.match(shown.replace(/\r\n /g, ' '), new RegExp(`Signed by the gateway of ${from.domain}`));
  };

  it('sign and encrypt for each other with S/MIME', () => exchange(ownSide, partnerSide, 'smime'));
  it('sign and encrypt for each other with OpenPGP', () => exchange(partnerSide, ownSide, 'openpgp'));
});
