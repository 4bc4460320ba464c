/** For the time travel test: a query for each procedure that supports past state, and the responses at one position. */
import assert from 'node:assert/strict';
import { NOTICE_KINDS } from '#domain/partners/notices/notice-template.ts';
import type { AdminClient } from '#node/admin/client/admin-client.ts';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import { adminRouter } from '#node/admin/server/admin-router.ts';
import { PAST_PROCEDURES } from '#test/support/node/admin/server/declared-procedures.ts';
import { ALICE, type Fixtures, PAUL } from './past-changes.ts';

export type Answers = Readonly<Record<string, unknown>>;

/** Every other procedure must answer differently after the changes, or comparing it would prove nothing. */
export const NEVER_DIFFER = {
  'certificates.firstUseKeys': 'changes only with DKIM-signed mail, and this gateway has no DNS server',
  'cloudGuide.usualHosts': 'worked out from the question alone',
  'issuers.revocations': 'changes only after an external CA has issued, and none responds to this gateway',
  'notices.preview': 'draws the texts that come with the question',
  'pdf.preview': 'draws the template that comes with the question',
  'policy.conditions': 'part of the program',
  'policy.withTemplate': 'worked out from the question alone',
  'roles.review': 'changes only on an upgraded gateway',
  'tokens.scopes': 'follows from the rights of the caller, which are those of today',
};

/** Fields that do not come from the log. Past responses omit or flag them. */
const NOT_LOG_STATE: Readonly<Record<string, readonly string[]>> = {
  'alarms.channels': ['sentAtMs', 'failure'],
  'backups.state': ['signer'],
  'certificates.conflicts': ['isRevocationUnknown'],
  'certificates.exportMany': ['base64'], // A ZIP file contains its creation time.
  'certificates.get': ['isRevocationUnknown'],
  'certificates.list': ['isRevocationUnknown'],
  'certificates.of': ['isRevocationUnknown'],
  'directories.list': ['readAtMs'],
  'pdf.policy': ['messengerKey'],
  'residentKeys.read': ['use'],
  'webmail.servers': ['health'],
};

/** The rule is flagged until some list has that attribute. */
const RULE_SET = {
  version: 1,
  rules: [
    {
      name: 'HR',
      when: { attribute: { of: 'sender', name: 'department', matches: 'HR' } },
      passes: [{ actions: [{ do: 'nothing' }] }],
    },
  ],
};

/** The input for the procedures that need one. */
const questionsAbout = ({ certificate, laterKey }: Fixtures): Answers => ({
  'audit.events': {},
  'audit.history': { of: 'certificate', id: certificate },
  'certificates.list': {},
  'certificates.get': { id: certificate },
  'certificates.export': { id: `openpgp/${laterKey.getFingerprint()}`, format: 'openpgp-armored' },
  'certificates.exportMany': { kind: 'own' },
  'certificates.conflicts': {},
  'certificates.firstUseKeys': {},
  'certificates.endings': { days: 10_000 },
  'certificates.recoverable': { address: ALICE },
  'cloudGuide.get': { name: 'google' },
  'cloudGuide.usualHosts': { kind: 'google-workspace', domain: 'cloud.example' },
  'directory.about': { address: 'dora@example.org' },
  'directory.person': { address: 'dora@example.org' },
  'door.explain': { peer: '192.0.2.7' },
  'issuance.countReissue': { scope: { kind: 'all' } },
  'notices.preview': { domain: 'example.org', template: {}, language: 'en', kind: NOTICE_KINDS[0] },
  'pdf.pairs': {},
  'pdf.pair': { sender: ALICE, recipient: PAUL },
  'pdf.preview': { domain: 'example.org', template: {}, language: 'en', sheet: 'mail' },
  'people.list': {},
  'people.search': {},
  'people.get': { address: 'dora@example.org' },
  'people.locate': { name: 'town.example' },
  'externalUsers.list': {},
  'certificates.of': { owner: ALICE },
  'policy.before': {},
  'policy.checkSource': { source: JSON.stringify(RULE_SET) },
  'policy.sourceOf': { book: RULE_SET },
  'policy.withTemplate': { book: RULE_SET, template: 'health' },
  'contact.links': {},
  'webmail.accounts': {},
  'webmail.history': { address: PAUL },
});

/** Their samples show the current time, so only the shape of the response is compared. */
const PREVIEWS = ['notices.preview', 'pdf.preview'];

const procedures = adminRouter._def.procedures as unknown as Record<string, { _def: { type: string } }>;

export const readHead = async (client: AdminClient): Promise<string> =>
  (await client.query<{ rows: AuditRow[] }>('audit.events', { limit: 1 })).rows[0]!.position;

export async function readAnswers(
  client: AdminClient,
  fixtures: Fixtures,
  names = [...PAST_PROCEDURES],
): Promise<Answers> {
  const answers: Record<string, unknown> = {};
  for (const name of names) {
    const call = procedures[name]!._def.type === 'mutation' ? client.mutate : client.query;
    const answer = await call(name, questionsAbout(fixtures)[name]).catch((error) => {
      assert.equal(error.refusal, 'unknown', `${name}: ${error.message}`);
      return 'unknown';
    });
    const compared = PREVIEWS.includes(name) ? Object.keys(answer as object) : answer;
    answers[name] = JSON.parse(JSON.stringify(compared ?? null), (key, value) =>
      NOT_LOG_STATE[name]?.includes(key) ? undefined : value,
    );
  }
  if (!names.includes('certificates.endings')) return answers;
  // Certificates of this machine's own servers are files, not events.
  const { rows } = answers['certificates.endings'] as { rows: { what: string }[] };
  return { ...answers, 'certificates.endings': rows.filter(({ what }) => what !== 'own-server') };
}
