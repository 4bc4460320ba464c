/** A gateway with the setup wizard's rules, and external users whose keys it knows. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Action } from '#domain/policy/actions.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import {
  type RuleChoices,
  ruleChoicesSchema,
  ruleSetFromChoices,
} from '#domain/policy/templates/rule-set-choices.ts';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { type GnupgAlgorithm, type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { opensslCa } from '#test/support/gateway/openssl-ca.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { exportOwnCas } from '#test/support/gateway/own-cas.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { formatMessage, type Message } from './messages.ts';

export const ALICE = 'alice@example.org';
export const PKCS12_PASSWORD = 'test';

export interface SmimeUser {
  readonly certificate: Buffer;
  readonly key: Buffer;
  readonly pkcs12: Buffer;
}

interface RuleChanges {
  readonly choices?: Partial<RuleChoices>;
  /** The actions for all mail in this direction, in a rule before the wizard's. */
  readonly outgoing?: readonly Action[];
  readonly incoming?: readonly Action[];
  /** Further rules before the wizard's. */
  readonly rules?: RuleSet['rules'];
}

export interface ClientStage {
  readonly gateway: Gateway;
  /** The roots of the gateway and of the external users. */
  readonly roots: readonly Buffer[];
  readonly issuingCas: Buffer;
  /** Issues a certificate from a CA that the gateway trusts. The gateway does not have the certificate itself. */
  issueCertificate(address: string, keyType?: 'RSA' | 'P-256' | 'P-384'): SmimeUser;
  /** Generates a key, and imports its public part into the gateway. */
  addOpenpgpUser(address: string, algorithm?: GnupgAlgorithm): Promise<GnupgPartner>;
  importKey(key: Buffer): Promise<string | undefined>;
  /** Generates the keys of an internal user or domain, and exports their public parts. */
  createKeys(address: string, technology: 'smime' | 'openpgp'): Promise<Buffer>;
  /** Publishes the wizard's rules. */
  publishRules(changes?: RuleChanges): Promise<void>;
  /** Runs the action, and returns the next message that the gateway delivers to the recipient. */
  nextMessage(recipient: string, action: () => Promise<unknown>): Promise<Buffer>;
  /** Sends a message from inside, by default the offer from Alice, and returns it as it is delivered. */
  sendOut(message: Partial<Message> & { to: string; mailFrom?: string }): Promise<Buffer>;
  /** Sends a message from outside to Alice, and returns it as it is delivered. */
  sendIn(from: string, message: Buffer | string): Promise<Buffer>;
  remove(): Promise<void>;
}

/** Uses the given gateway, which must have the domain example.org, or starts one. */
export async function clientStage(running?: Gateway): Promise<ClientStage> {
  const gateway = running ?? (await runGateway());
  const { admin } = gateway;
  const ca = opensslCa('Partner');
  const partners: GnupgPartner[] = [];
  const read = (name: string): Buffer => readFileSync(join(ca.folder, name));
  let publishedRules = '';

  async function importKey(key: Buffer): Promise<string | undefined> {
    const file = { fileName: 'key', base64: key.toString('base64'), password: '', reason: 'test' };
    return (await admin.mutate<ImportReport>('certificates.import', file)).entries[0]?.id ?? undefined;
  }

  async function publishRules(changes: RuleChanges = {}): Promise<void> {
    const answers = { withoutKey: 'pdf', otherMail: 'encrypt-if-possible', ...changes.choices };
    const wizard = ruleSetFromChoices(ruleChoicesSchema.parse(answers));
    const first = (['outgoing', 'incoming'] as const).flatMap((direction) => {
      const actions = changes[direction];
      return actions
        ? [{ name: `All ${direction}`, when: { direction }, passes: [{ actions: [...actions] }] }]
        : [];
    });
    const book: RuleSet = { ...wizard, rules: [...first, ...(changes.rules ?? []), ...wizard.rules] };
    if (JSON.stringify(book) === publishedRules) return;
    const readPolicyVersion = async () => (await admin.query<{ version: number }>('policy.state')).version;
    await admin.mutate('policy.saveDraft', { book, version: await readPolicyVersion() });
    await admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });
    publishedRules = JSON.stringify(book);
  }

  async function nextMessage(recipient: string, action: () => Promise<unknown>): Promise<Buffer> {
    const earlier = new Set(gateway.delivered);
    await action();
    return (await gateway.arrival(recipient, (mail) => !earlier.has(mail))).raw;
  }

  if (!running) await addOurDomain(gateway, 'example.org');
  // The built-in CA is created with the first certificate.
  await admin.mutate('certificates.createKeys', { address: 'postmaster@example.org', technology: 'smime' });
  const ownCas = await exportOwnCas(gateway);
  await admin.mutate('certificates.setTrust', {
    id: await importKey(ca.root),
    trust: 'trusted',
    reason: 'test',
  });
  await importKey(read('issuing.pem'));
  await publishRules();

  return {
    gateway,
    roots: [ownCas.root, ca.root],
    issuingCas: Buffer.concat([ownCas.below, read('issuing.pem')]),
    issueCertificate(address, keyType = 'RSA') {
      const isRsa = keyType === 'RSA';
      const extensions = [
        '[req]\nx509_extensions=mail\n[mail]\nbasicConstraints=CA:FALSE\nextendedKeyUsage=emailProtection',
        `keyUsage=critical,digitalSignature,${isRsa ? 'keyEncipherment' : 'keyAgreement'}`,
        `subjectAltName=email:${address}\n`,
      ];
      writeFileSync(join(ca.folder, 'user.cnf'), extensions.join('\n'));
      const openssl = (line: string): Buffer => ca.run(line.split(' '));
      const newKey = isRsa ? 'rsa:2048' : `ec -pkeyopt ec_paramgen_curve:${keyType}`;
      openssl(
        `req -x509 -config user.cnf -newkey ${newKey} -nodes -subj /CN=${address} -days 20 ` +
          '-CA issuing.pem -CAkey issuing.key -keyout user.key -out user.pem',
      );
      const pkcs12 = openssl(
        `pkcs12 -export -in user.pem -inkey user.key -certfile issuing.pem -name ${address} -passout pass:${PKCS12_PASSWORD}`,
      );
      return { certificate: read('user.pem'), key: read('user.key'), pkcs12 };
    },
    async addOpenpgpUser(address, algorithm) {
      const partner = gnupgPartner(address, algorithm);
      partners.push(partner);
      await importKey(partner.run(['--armor', '--export']));
      return partner;
    },
    importKey,
    async createKeys(address, technology) {
      const ids = await admin.mutate<string[]>('certificates.createKeys', { address, technology });
      const format = technology === 'smime' ? 'pem' : 'openpgp-armored';
      const files = await Promise.all(
        ids.map((id) => admin.query<{ base64: string }>('certificates.export', { id, format })),
      );
      return Buffer.concat(files.map(({ base64 }) => Buffer.from(base64, 'base64')));
    },
    publishRules,
    nextMessage,
    sendOut({ from = ALICE, mailFrom = from, ...message }) {
      const mail = formatMessage({ from, ...message });
      return nextMessage(message.to, () =>
        submit(gateway.insidePort, { from: mailFrom, to: [message.to], mail }),
      );
    },
    sendIn: (from, mail) =>
      nextMessage(ALICE, () => submit(gateway.outsidePort, { from, to: [ALICE], mail })),
    async remove() {
      ca.remove();
      for (const partner of partners) partner.remove();
      await gateway.remove();
    },
  };
}
