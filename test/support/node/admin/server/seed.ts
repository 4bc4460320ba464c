/** Sample data for `runningWeb`, recorded through the real commands. */
import { generateKey } from 'openpgp';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { createKeys } from '#node/admin/features/pki/certificates/create-keys.ts';
import type { RuleSetState } from '#node/admin/features/policy/rules/policy-types.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { ensurePassword } from '#node/partners/pdf-passwords/pair-passwords.ts';
import { formatPairingToken } from '#node/partners/webmail/protocol/pairing-token.ts';
import { openAccount } from '#node/partners/webmail-accounts/new-password.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import {
  type CertificateShape,
  pem,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { SETTINGS as SMALL_KEYS } from '#test/support/node/pki/ca/scratch-gateway.ts';
import type { RunningWeb } from './running-web.ts';

export const ANNA = 'anna@example.org';
export const PETRA = 'petra@partner.example';
export const LEA = 'lea@liberty.example';

/** Adds Anna Muster and Ben Beispiel, without keys. */
export async function addUsers({ admin }: RunningWeb): Promise<void> {
  await admin.mutate('people.enroll', { address: ANNA, name: 'Anna Muster' });
  await admin.mutate('people.enroll', { address: 'ben@example.org', name: 'Ben Beispiel' });
}

/** Returns the IDs. A user gets a signing and an encryption certificate; `address` may also be a mail domain. */
export function addSmimeKeys(
  { deps, asActor }: RunningWeb,
  address = ANNA,
  forceReissue = false,
): Promise<string[]> {
  const ca = createCertificateAuthority(deps, SMALL_KEYS);
  return createKeys({ ...deps, ca }, { address, technology: 'smime', forceReissue }, asActor());
}

/** Imports a list of users in CSV format. */
export async function importUsers({ admin }: RunningWeb, csv: string, more: object = {}): Promise<void> {
  await admin.mutate('directory.import', { base64: Buffer.from(csv).toString('base64'), ...more });
}

export const validFor = (days: number): CertificateShape => ({
  notBefore: Date.now() - 100 * DAY_MS,
  notAfter: Date.now() + days * DAY_MS,
});

export const PARTNER_CA = root({ name: 'Partner Mail CA', ...validFor(900) });

export const partnerCertificate = (address: string, shape: CertificateShape = {}): TestCertificate =>
  userCertificate(PARTNER_CA, {
    name: address,
    mail: [address],
    usage: ['digitalSignature', 'keyAgreement'],
    ...validFor(200),
    ...shape,
  });

export const toPem = ({ certificate }: TestCertificate): string => pem(certificate.der);

/** Imports a file with one certificate or key, and returns its ID. */
export async function importKeyFile({ admin }: RunningWeb, text: string): Promise<string> {
  const file = { fileName: 'key.pem', base64: btoa(text), reason: 'compared by telephone' };
  const { entries } = await admin.mutate<ImportReport>('certificates.import', file);
  return entries[0]!.id!;
}

/** Imports the trusted partner CA and a certificate of Petra Partner, whose ID it returns. */
export async function addPetrasCertificate(web: RunningWeb): Promise<string> {
  const id = await importKeyFile(web, toPem(PARTNER_CA));
  await web.admin.mutate('certificates.setTrust', { id, trust: 'trusted', reason: 'compared' });
  return importKeyFile(web, toPem(partnerCertificate(PETRA, { name: 'Petra Partner' })));
}

export async function addLeasKey(web: RunningWeb): Promise<string> {
  const { publicKey } = await generateKey({ userIDs: [{ name: 'Lea Liberty', email: LEA }] });
  return importKeyFile(web, publicKey);
}

/** As the first PDF from Anna to Petra does. */
export async function addPdfPassword({ deps, asActor }: RunningWeb): Promise<void> {
  await ensurePassword(deps, deps.models.pdf.policy, { sender: ANNA, recipient: PETRA }, 'first', asActor());
  await awaitReadModels(deps);
}

/** As the first message from Anna to this address does. */
export async function addWebmailAccount({ deps, asActor }: RunningWeb, address: string): Promise<void> {
  const message = { spoolId: 'first', sender: ANNA, invitedUntil: null };
  await openAccount(deps, { address, suffix: '' }, deps.models.pdf.policy, message, asActor());
  await awaitReadModels(deps);
}

/** The token of a webmail server that does not exist. */
export const webmailToken = (port: number): string =>
  formatPairingToken({ host: '127.0.0.1', port, fingerprint: 'ab'.repeat(32), secret: 'a'.repeat(43) });

export const policyState = ({ admin }: RunningWeb): Promise<RuleSetState> => admin.query('policy.state');

export async function saveDraft(web: RunningWeb, book: RuleSet): Promise<void> {
  await web.admin.mutate('policy.saveDraft', { book, version: (await policyState(web)).version });
}

/** Publishes the rules in force with these before them. */
export async function publishRules(web: RunningWeb, ...rules: RuleSet['rules']): Promise<void> {
  const { book } = (await policyState(web)).published!;
  await saveDraft(web, { ...book, rules: [...rules, ...book.rules] });
  await web.admin.mutate('policy.publish', { version: (await policyState(web)).version, reason: 'test' });
}
