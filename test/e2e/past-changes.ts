/** For the test of time travel: a change for each page that shows log state, and a question for each procedure that answers for the past. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NOTICE_KINDS } from '#domain/notices/notice-template.ts';
import { writeToken } from '#node/webmail/protocol/pairing-token.ts';

const DAY_MS = 86_400_000;
export const ALICE = 'alice@example.org';

export interface Hands {
  /** Words of a command, parted by blanks. It gets a reason. */
  run(words: string, ...more: string[]): Promise<string>;
  change(procedure: string, input: object): Promise<unknown>;
  readonly folder: string;
  /** Of the test's own, on this machine: every server that is entered is this one. */
  readonly port: number;
}

export function fileWith({ folder }: Hands, name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

export const bookWith = (name: string, action: string): string =>
  `version: 1\nrules:\n  - name: ${name}\n    when: { direction: outgoing }\n    passes:\n      - actions: [{ do: ${action} }]\n`;

/** What the questions need to be there. */
export async function prepare({ change, port }: Hands): Promise<void> {
  const hosts = { host: 'localhost', relayHost: 'localhost', port, addresses: ['127.0.0.9/32'] };
  await change('people.enroll', { address: 'carl@example.org', name: 'Carl' });
  await change('people.addDomain', { domain: 'cloud.example' });
  await change('cloud.add', {
    name: 'google',
    settings: { kind: 'google-workspace', domains: ['cloud.example'], ...hosts },
  });
}

/** `certificate`: of a partner. */
export async function changeEverything(hands: Hands, certificate: string): Promise<void> {
  const { run, change, port } = hands;
  const inAWeek = new Date(Date.now() + 7 * DAY_MS).toISOString().slice(0, 10);
  const token = writeToken({ host: '127.0.0.1', port, fingerprint: 'a'.repeat(64), secret: 'A'.repeat(43) });
  for (const words of [
    'organisations add town',
    'domains add town.example --organisation town',
    'domains language example.org de',
    'domains renew-keys example.org --technology openpgp',
    'people enroll dora@example.org --name Dora',
    `people deputy ${ALICE} dora@example.org --until ${inAWeek}`,
    `people import ${fileWith(hands, 'people.csv', 'mail,department\ndora@example.org,HR\n')} --yes`,
    'people seats --limit 50',
    `directories add office ldap://127.0.0.1:${port}`,
    'operators add otto --name Otto --roles ca-operator',
    `certs distrust ${certificate}`,
    'certs owner-notices no',
    `keys create ${ALICE} --technology openpgp`,
    `key-servers add ldap ldap://127.0.0.1:${port} --name partner`,
    `authorities connect town.example https://127.0.0.1:${port}/.well-known/est`,
    'profiles set example.org --days 400',
    `timestamps set http://127.0.0.1:${port}/`,
    `pdf set-template ${fileWith(hands, 'template.yaml', 'company: Example\n')} --domain example.org`,
    `pdf set-policy ${fileWith(hands, 'pdf.yaml', 'bits: 100\n')}`,
    `webmail add dmz ${token}`,
    'webmail set-policy keepDays=45',
    'dkim make example.org',
    'devices add printer --senders printer@example.org',
    'cloud remove google',
    'door set-limits --recipients 77',
    `queue digest --at 07:00 --to ${ALICE}`,
    'authorities create',
    'sign-in policy --confirm-dangerous off',
    'tokens make robot --scope audit.events',
    `alarms set chat --webhook http://127.0.0.1:${port}/ --red-only`,
    'people enroll emil@example.org --name Emil',
    'people erase emil@example.org --confirm emil@example.org',
    'approvals demand export-private-key',
  ])
    await run(words);
  await change('notices.setTemplate', {
    domain: 'example.org',
    template: { en: { alert: { subject: 'Look' } } },
  });
  await change('roles.set', { name: 'helpdesk', permissions: ['see-people'], reason: 'spring' });
}

/** The input of those that need one; `certificate` is there at the earlier moment. */
export const questionsAbout = (certificate: string): Readonly<Record<string, unknown>> => ({
  'audit.events': {},
  'audit.history': { of: 'certificate', id: certificate },
  'certificates.list': {},
  'certificates.get': { id: certificate },
  'certificates.export': { id: certificate, format: 'pem' },
  'certificates.exportMany': { kind: 'partner' },
  'certificates.conflicts': {},
  'certificates.endings': {},
  'certificates.recoverable': { address: ALICE },
  'cloudGuide.get': { name: 'google' },
  'cloudGuide.usualHosts': { kind: 'google-workspace', domain: 'cloud.example' },
  'issuance.countReissue': { scope: { kind: 'all' } },
  'notices.preview': { domain: 'example.org', template: {}, language: 'en', kind: NOTICE_KINDS[0] },
  'pdf.pairs': {},
  'pdf.pair': { sender: ALICE, recipient: 'paul@partner.example' },
  'pdf.preview': { domain: 'example.org', template: {}, language: 'en', sheet: 'mail' },
  'people.list': {},
  'policy.before': {},
  'policy.checkSource': { source: bookWith('Any', 'nothing') },
  'policy.sourceOf': { book: { version: 1, rules: [] } },
  'webmail.accounts': {},
  'webmail.history': { address: 'paul@partner.example' },
});

/** Those whose answer the changes above must have changed: else the comparison would show nothing. */
export const MUST_DIFFER: readonly string[] = `
  alarms.channels signIn.state erasure.list tokens.list
  approvals.policy authorities.list pdf.pairs pdf.pair pdf.statistics audit.events audit.history certificates.list certificates.get certificates.ownerNotices
  certificates.recoverable cloud.list cloudGuide.get deputies.list devices.list directories.list directory.lists directory.names
  directory.seats dkim.state domainKeys.list door.state issuance.profiles issuers.list keySearch.state notices.templates
  operators.list organisations.list pdf.policy pdf.templates people.list people.domains policy.state policy.before queue.digest
  roles.list timeStamps.servers webmail.servers webmail.policy`
  .trim()
  .split(/\s+/);
