/** The admin services on plain in-memory lists, with one of everything, for admin API tests. */

import { randomUUID } from 'node:crypto';
import type { Replacement } from '#domain/cluster/replacement.ts';
import type { MailOutline } from '#domain/mail/mail-outline.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/default-rule-set.ts';
import { methodName, reason } from '#domain/policy/reasons.ts';
import type { RuleSet } from '#domain/policy/rule-set.ts';
import type { OperatorRow } from '#node/admin/features/access/operators/operators-service.ts';
import type { SessionDeps } from '#node/admin/features/access/operators/sessions.ts';
import { signInService } from '#node/admin/features/access/operators/sign-in-service.ts';
import type { OrganisationRow } from '#node/admin/features/access/organisations/organisations-service.ts';
import type { RoleReview } from '#node/admin/features/access/roles/role-review.ts';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import type { MailboxMail } from '#node/admin/features/mail/demo/mailbox-service.ts';
import type { QueryGateways } from '#node/admin/features/mail/messages/cluster-traces.ts';
import { pageAfterCursor, queuedCursor } from '#node/admin/features/mail/queue/pagination.ts';
import { filterHeldRows } from '#node/admin/features/mail/queue/quarantined-messages.ts';
import type { HeldRow, QueueRow } from '#node/admin/features/mail/queue/queue-types.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { CertificateDetail } from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { MasterKeyStatus } from '#node/admin/features/pki/master-key/master-key-service.ts';
import type { ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import type { UpgradeRow } from '#node/admin/features/system/upgrade/upgrade-service.ts';
import type { DeputyRow } from '#node/admin/features/users/users/delegates-service.ts';
import type { ExternalUserRow } from '#node/admin/features/users/users/external-users-service.ts';
import type { UserSummary } from '#node/admin/features/users/users/user-summaries.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';
import { replacementPlan, replacementRow } from '#node/cluster/membership/member/replacement-steps.ts';
import type { DrainState } from '#node/cluster/shadow/drain-protocol.ts';
import { explainRoute } from '#node/mail/routing/explain-route.ts';
import { renewsItself } from '#node/pki/ca/expiries.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { demoAddress } from './demo-address.ts';
import { demoAlarms } from './demo-alerts.ts';
import { type DemoApprovals, demoApprovals, demoApprovalsPort, demoGuardPort } from './demo-approvals.ts';
import { demoAuthorities } from './demo-authorities.ts';
import { demoBackups } from './demo-backups.ts';
import { demoChecklist } from './demo-checklist.ts';
import { demoCloud } from './demo-cloud.ts';
import { leaving, pairWithWitness, replacementOf, withoutMember } from './demo-cluster.ts';
import { demoDoor } from './demo-connection-rules.ts';
import { demoContact } from './demo-contact.ts';
import { demoDecisions } from './demo-decisions.ts';
import { demoDevices } from './demo-devices.ts';
import { demoDirectories } from './demo-directories.ts';
import { demoDirectory } from './demo-directory.ts';
import { demoDiscovery } from './demo-discovery.ts';
import { demoDkim } from './demo-dkim.ts';
import { demoDrill } from './demo-drill.ts';
import { demoEndpoints } from './demo-endpoints.ts';
import { demoErasure } from './demo-erasure.ts';
import { demoImports } from './demo-imports.ts';
import { demoIssuance } from './demo-issuance.ts';
import { demoIssuers } from './demo-issuers.ts';
import { demoKeySearch } from './demo-key-search.ts';
import { demoLogSettings } from './demo-log-settings.ts';
import { demoMachine } from './demo-machine.ts';
import { demoNotices } from './demo-notices.ts';
import { demoPast } from './demo-past.ts';
import { demoPdf } from './demo-pdf.ts';
import { demoPreview, demoPreviews } from './demo-preview.ts';
import { demoPublicRoots } from './demo-public-roots.ts';
import { demoEndings, demoRecoverable } from './demo-recoverable.ts';
import { demoReports } from './demo-reports.ts';
import { demoScanners } from './demo-scanners.ts';
import { demoSetup } from './demo-setup.ts';
import { demoSignIn } from './demo-sign-in.ts';
import { demoSms } from './demo-sms.ts';
import { demoTimeStamps } from './demo-time-stamps.ts';
import { demoTlsOut } from './demo-tls-out.ts';
import { demoTokens } from './demo-tokens.ts';
import { demoUpgrade } from './demo-upgrade.ts';
import { demoBuiltInWebmail, demoWebmail } from './demo-webmail.ts';

const NOW = Date.now();
const DAY = 86_400_000;

type Credential = OperatorRow & { passwordHash: string };

export interface DemoState {
  readonly status: GatewayStatus;
  readonly operators: Map<string, Credential>;
  readonly signIn: SessionDeps;
  readonly certificates: Map<string, CertificateDetail>;
  readonly approvals: DemoApprovals;
  readonly people: Map<string, { name: string; enrolled: boolean }>;
  readonly domains: Set<string>;
  readonly organisations: Map<string, OrganisationRow>;
  readonly deputies: DeputyRow[];
  readonly queue: QueueRow[];
  readonly held: HeldRow[];
  readonly mailbox: MailboxMail[];
  cluster: ClusterStatus;
  upgrade: UpgradeRow | null;
  keyHome: MasterKeyStatus;
  replacing: (Replacement & { readonly reason: string }) | null;
  /** Queries other gateways instead of only this one. */
  queryGateways: QueryGateways | null;
  drain: DrainState;
  roleReview: RoleReview;
  readonly commands: { name: string; by: Actor }[];
  published: RuleSet;
  draft: RuleSet | null;
  version: number;
}

const demoOutline: MailOutline = {
  fields: [
    {
      name: 'Received',
      value: 'from mail.example.org by gateway.example.org; Mon, 23 Nov 2026 09:01:00 +0000',
    },
    { name: 'From', value: 'Anna Muster <anna@example.org>' },
    { name: 'To', value: 'otto@old.example' },
  ],
  parts: [
    { depth: 0, type: 'multipart/mixed', sizeBytes: 800, name: '', protection: null },
    { depth: 1, type: 'text/plain', sizeBytes: 200, name: '', protection: null },
    {
      depth: 1,
      type: 'application/pkcs7-mime',
      sizeBytes: 500,
      name: 'smime.p7m',
      protection: { technology: 'smime', kind: 'encrypted' },
    },
  ],
  isCut: false,
};

export const healthy: GatewayStatus = {
  node: 'gateway-1',
  hostname: 'gateway.example.org',
  version: '0.1.0',
  tryOut: true,
  ignoredSettings: [],
  processes: (['ledger', 'keys', 'receive', 'protect', 'send', 'fetch', 'mailbox', 'web'] as const).map(
    (name) => ({ name, state: 'ready', sinceMs: NOW - DAY, detail: '' }),
  ),
  log: {
    mode: 'single',
    head: '1284',
    headHash: 'ab'.repeat(32),
    writable: true,
    reason: '',
    damagedAt: null,
    notice: '',
  },
  undecidedKeys: { count: 0, address: '' },
  hsm: null,
  cloudDoubt: null,
  webmail: null,
  authorities: [],
  directories: [],
  approvalsWaiting: 0,
  topicAlarms: [],
  hasMailDomain: true,
  firstEndsMs: {},
  backupAtMs: null,
  seats: { taken: 3, limit: null },
  ending: null,
  copies: null,
  line: { facts: 0, waits: [] },
  spool: {
    waiting: 2,
    held: 0,
    damaged: 0,
    undecided: 0,
    freeBytes: 48 * 1024 ** 3,
    freeBytesMin: 64 * 1024 ** 2,
  },
  queue: { waiting: 1, deferred: 0, oldestMs: NOW - 4_000 },
  limits: [],
  listeners: [
    { name: 'inside', address: '127.0.0.1', port: 2525, zone: 'inside' },
    { name: 'outside', address: '127.0.0.1', port: 2526, zone: 'outside' },
  ],
  cluster: null,
};

function certificate(over: Partial<CertificateDetail> & { id: string }): CertificateDetail {
  const [technology, fingerprint = ''] = over.id.split('/');
  return {
    technology: technology as 'smime' | 'openpgp',
    kind: 'partner',
    name: 'Petra Partner',
    addresses: ['petra@partner.example'],
    issuer: 'Partner Mail CA',
    fingerprint,
    algorithm: 'RSA 3072',
    usage: ['sign', 'encrypt'],
    notBeforeMs: NOW - 100 * DAY,
    notAfterMs: NOW + 200 * DAY,
    trust: 'trusted',
    revoked: false,
    usable: true,
    origin: 'mail',
    serial: '4f2a91c07d33',
    subject: 'CN=Petra Partner, O=Partner GmbH, C=DE',
    chain: [],
    problems: [],
    revokedAtMs: null,
    revocationReason: '',
    importedAtMs: NOW - 20 * DAY,
    importedBy: 'operator/admin',
    exports: ['pem', 'der'],
    abilities: [],
    reach: { assignedTo: [], tags: [] },
    history: [],
    ...over,
  };
}

const certificates = (): CertificateDetail[] => [
  certificate({
    id: `smime/${'1a'.repeat(32)}`,
    abilities: [
      {
        address: 'petra@partner.example',
        announced: ['AES-256-GCM', 'ML-DSA-65', 'ML-DSA-87'],
        announcedAtMs: NOW - DAY,
        profile: 'automatic',
        form: {},
        content: 'AES-256-GCM',
        keyTransport: 'rsa-pkcs1',
        signature: 'ml-dsa',
      },
    ],
    history: [
      {
        position: '812',
        kind: 'CertificateTrusted',
        atMs: NOW - 19 * DAY,
        actor: 'operator/admin',
        reason: 'fingerprint compared by telephone',
      },
      { position: '801', kind: 'CertificateImported', atMs: NOW - 20 * DAY, actor: 'system', reason: '' },
    ],
    chain: [
      { id: `smime/${'1a'.repeat(32)}`, name: 'Petra Partner' },
      { id: `smime/${'ca'.repeat(32)}`, name: 'Partner Mail CA' },
    ],
  }),
  certificate({
    id: `smime/${'2b'.repeat(32)}`,
    kind: 'own',
    name: 'Anna Muster',
    addresses: ['anna@example.org'],
    issuer: 'Sealgate CA of gateway-1',
    origin: 'own-ca',
    usage: ['encrypt'],
    exports: ['pem', 'der', 'p12'],
  }),
  certificate({
    id: `smime/${'3c'.repeat(32)}`,
    name: 'Otto Alt',
    addresses: ['otto@old.example'],
    notAfterMs: NOW - 3 * DAY,
    usable: false,
    trust: 'undecided',
    problems: ['expired', 'not-trusted'],
  }),
  certificate({
    id: `openpgp/${'4d'.repeat(20)}`,
    name: 'Lea Liberty <lea@liberty.example>',
    addresses: ['lea@liberty.example'],
    issuer: '',
    algorithm: 'Curve25519',
    notAfterMs: null,
    serial: '',
    subject: 'Lea Liberty <lea@liberty.example>',
    trust: 'undecided',
    usable: false,
    problems: ['not-trusted'],
    exports: ['openpgp-armored', 'openpgp-binary'],
  }),
  certificate({
    id: `smime/${'ca'.repeat(32)}`,
    kind: 'authority',
    name: 'Partner Mail CA',
    addresses: [],
    issuer: 'Partner Mail CA',
    usage: ['certify'],
  }),
];

const EXTERNAL_USERS: readonly ExternalUserRow[] = [
  { address: 'lea@liberty.example', smime: 0, openpgp: 1, pdf: 0, webmail: null },
  { address: 'petra@partner.example', smime: 1, openpgp: 0, pdf: 1, webmail: 'told' },
];

const MAIL_SOURCE = [
  'Received: from gateway.example.org by mailbox; Mon, 23 Nov 2026 09:29:58 +0000',
  'From: Anna Muster <anna@example.org>',
  'To: petra@partner.example',
  'Subject: Our offer',
  'MIME-Version: 1.0',
  'Content-Type: application/pkcs7-mime; smime-type=enveloped-data; name="smime.p7m"',
  'Content-Transfer-Encoding: base64',
  '',
  ...Array.from({ length: 20 }, (_, i) => `MIIN${'0123456789abcdef'.repeat(4).slice(i % 9)}${i}`),
  '',
].join('\r\n');

const SENT_MESSAGE = {
  spoolId: 'gateway-1.1.01JD0000000000000000000000',
  messageId: '<m1@example.org>',
  outcomes: [{ recipient: 'petra@partner.example', status: 'delivered', rule: 'Outgoing', protections: [] }],
} as const;

const ANNAS_KEY = { keyId: 'k-anna', owner: 'anna@example.org', technology: 'smime', usage: 'sign' } as const;

export function demoState(nowMs: () => number = Date.now): DemoState {
  const mail = (id: string, protection: MailboxMail['protection'], answerable: boolean): MailboxMail => ({
    id,
    arrivedAtMs: NOW - 60_000,
    sender: 'anna@example.org',
    recipients: ['petra@partner.example'],
    subject: 'Our offer',
    protection,
    sizeBytes: 8_421,
    kind: 'message',
    messageIds: [`<${id}@example.org>`],
    code: null,
    spoolId: null,
    pdfPassword: null,
    source: MAIL_SOURCE,
    truncated: false,
    statusHeader: answerable ? '' : 'encrypted: opened; signature: valid, petra@partner.example',
    answerable,
    reading: {
      subject: 'Our offer',
      text: 'Dear Petra,\n\nhere is the offer we spoke about.\n\nAnna\n',
      technology: answerable ? 'smime' : null,
      encryption: answerable ? 'opened' : 'none',
      signature: answerable ? 'valid' : 'none',
      problem: null,
      signerAddress: answerable ? 'anna@example.org' : '',
      signerIssuer: answerable ? 'CN=Example Mail CA' : '',
      algorithms: answerable ? ['AES-256-CBC', 'RSA PKCS#1 v1.5', 'RSA with SHA-256'] : [],
      hasHtml: false,
      attachments: [{ name: 'offer.pdf', type: 'application/pdf', sizeBytes: 5_120, isViewable: true }],
    },
  });
  return {
    status: healthy,
    operators: new Map(),
    signIn: demoSignIn(nowMs),
    certificates: new Map(certificates().map((c) => [c.id, c])),
    approvals: demoApprovals(NOW),
    people: new Map([
      ['anna@example.org', { name: 'Anna Muster', enrolled: true }],
      ['ben@example.org', { name: 'Ben Beispiel', enrolled: false }],
    ]),
    organisations: new Map([
      [
        'first',
        {
          name: 'first',
          domains: ['example.org'],
          ownRules: false,
          readElsewhere: [],
          lists: [],
          needsIsolation: false,
          operators: [],
        },
      ],
    ]),
    domains: new Set(['example.org']),
    deputies: [],
    queue: [],
    held: [],
    cluster: pairWithWitness,
    keyHome: { home: 'software', move: null, gateways: [], missing: [], surplus: [] },
    replacing: null,
    upgrade: null,
    queryGateways: null,
    drain: { draining: false, left: 5, inLine: 0, queued: 3, held: 2, handedOver: 0, waitsFor: '' },
    mailbox: [mail('m1', 'smime-encrypted', true), mail('m2', 'clear', false)],
    commands: [],
    roleReview: { isConfirmed: true, rows: [] },
    published: DEFAULT_RULE_SET,
    draft: null,
    version: 1,
  };
}

const auditRows: AuditRow[] = Array.from({ length: 12 }, (_, i) => ({
  position: String(1284 - i),
  stream: i % 3 === 0 ? 'rule-book' : `certificate/${'1a'.repeat(32)}`,
  name: i % 3 === 0 ? '' : 'bob@partner.example',
  version: 12 - i,
  kind: i % 3 === 0 ? 'RuleBookPublished' : 'CertificateTrusted',
  atMs: NOW - i * 3_600_000,
  actor: 'operator/admin',
  reason: i % 3 === 0 ? 'partner asked for signed mail' : '',
  node: 'gateway-1',
  hash: 'cd'.repeat(32),
  redactedBy: i === 7 ? '1284' : null,
  payload: JSON.stringify({ at: NOW - i * 3_600_000, fingerprint: '1a'.repeat(32) }, null, 2),
}));

/** What the cluster does by itself: a drained gateway leaves, and a replacement advances. */
function brought(state: DemoState): DemoState {
  const { departure } = state.cluster;
  const isReady = departure?.aim === 'out' && departure.givenUp === '' && state.drain.left === 0;
  if (isReady) state.cluster = withoutMember(state.cluster, departure.node);
  const { replacing } = state;
  if (!replacing) return state;
  const { now } = replacementRow(state.cluster, replacing);
  if (now.stage === 'done') state.replacing = null;
  if (now.stage !== 'remove' || state.cluster.departure !== null) return state;
  const { node, role, withoutDrain, reason, at: atMs } = replacing;
  const member = state.cluster.members.find((one) => one.node === node);
  const leaves = role !== 'witness' && member?.alive === true && !withoutDrain;
  const by = { reason, atMs };
  state.cluster = leaves ? leaving(state.cluster, node, 'out', by) : withoutMember(state.cluster, node);
  return state;
}

export function demoPorts(state: DemoState): AdminServices {
  const done = (name: string, by: Actor): void => void state.commands.push({ name, by });
  const logSettings = demoLogSettings(done);
  const known = <T>(value: T | undefined): T => {
    if (value === undefined) throw new AdminRefusal('unknown', 'no such thing');
    return value;
  };
  let before: RuleSet | null = null;
  let schedule: { fromMs: number; by: string; reason: string } | null = null;
  const roles = new Map<string, readonly string[]>([['help-desk', ['change-partners', 'see-mails']]]);
  const paged = <T>(rows: T[], page: number, pageRows: number) => ({
    rows: rows.slice(page * pageRows, (page + 1) * pageRows),
    total: rows.length,
  });
  const summaryOf = (address: string): UserSummary => {
    const { name = null, enrolled } = state.people.get(address) ?? {};
    const seat = enrolled === undefined ? 'on-demand' : enrolled ? 'active' : 'removed';
    const listed = { department: name && 'HR', groups: name ? ['Staff'] : [] };
    return { address, aliases: [], name, ...listed, state: seat, keys: enrolled ? ['smime'] : [] };
  };
  const fitsVersion = (version: number): void => {
    if (version !== state.version) throw new AdminRefusal('conflict', 'changed meanwhile');
    state.version += 1;
  };
  return {
    status: { status: async () => state.status },
    webmail: demoWebmail(NOW, done),
    endpoints: demoEndpoints,
    contact: demoContact(NOW, done),
    masterKey: {
      status: async () => state.keyHome,
      async move({ to }, by) {
        done(`move the cluster key: ${to}`, by);
        const move = { to, sinceMs: by.atMs, by: by.actor, reason: by.reason };
        state.keyHome = {
          ...state.keyHome,
          move: { ...move, progress: { done: 120, of: 480 }, problem: '' },
        };
      },
    },
    cluster: {
      status: async () => {
        const { cluster, replacing } = brought(state);
        return { ...cluster, replacement: replacing && replacementRow(cluster, replacing) };
      },
      plan: async () => ['etcd 3.5.33 is started on 127.0.0.1:2379 and 127.0.0.1:2380'],
      init: async (by) => {
        state.cluster = pairWithWitness;
        done('init', by);
      },
      drain: async ({ member, on }, by) => {
        done(`drain ${member}${on ? '' : ' ended'}`, by);
        state.cluster = on
          ? leaving(state.cluster, member, 'empty', by)
          : { ...state.cluster, departure: null };
        state.drain = { ...state.drain, draining: on };
        return state.drain;
      },
      draining: async () => state.drain,
      takeOut: async ({ member, withoutDrain }, by) => {
        done(`take out ${member}${withoutDrain ? ' without drain' : ''}`, by);
        const leaves =
          !withoutDrain && known(state.cluster.members.find(({ node }) => node === member)).alive;
        state.cluster = leaves
          ? leaving(state.cluster, member, 'out', by)
          : withoutMember(state.cluster, member);
        state.drain = { ...state.drain, draining: leaves === true };
        return { leaves: leaves === true };
      },
      remove: async ({ member, force }, by) => {
        state.cluster = withoutMember(state.cluster, member);
        done(`remove ${member}${force ? ' forced' : ''}`, by);
      },
      recover: async ({ dead, cancel }, by) =>
        done(cancel ? 'recovery called off' : `recover ${dead.join(' ')}`, by),
      replacePlan: async ({ member }) => {
        const lost = known(state.cluster.members.find(({ node }) => node === member));
        return { node: lost.node, name: lost.name, ...replacementPlan(state.cluster, lost) };
      },
      replace: async ({ member, withoutDrain }, by) => {
        const lost = known(state.cluster.members.find(({ node }) => node === member));
        const begun = state.replacing ?? replacementOf(state.cluster, lost, by.atMs);
        state.replacing = { ...begun, withoutDrain, reason: by.reason };
        state.cluster = { ...state.cluster, departure: null };
        done(`replace ${member}${withoutDrain ? ' without drain' : ''}`, by);
      },
      switchoverPlan: async ({ member }) => {
        const { node, name } = known(state.cluster.members.find((one) => one.node === member));
        return { node, name, from: state.cluster.members[0]!.name, state: 'possible' };
      },
      switchover: async ({ member }, by) => {
        const { node, name } = known(state.cluster.members.find((one) => one.node === member));
        state.cluster = { ...state.cluster, switchover: { node, name, stage: 'joining', givenUp: '' } };
        done(`switch over to ${member}`, by);
        return { node, name, from: state.cluster.members[0]!.name, state: 'running' };
      },
      endReplacement: async (by) => {
        state.replacing = null;
        done('replacement ended', by);
      },
      token: async ({ role }, by) => {
        done(`token ${role}`, by);
        return {
          token: `SG1.${'Zm9vYmFy'.repeat(12)}`,
          expiresAtMs: NOW + 3_600_000,
          address: '192.0.2.10:2528',
        };
      },
    },
    publicRoots: demoPublicRoots(NOW, done),
    authorities: demoAuthorities(done),
    issuance: demoIssuance(done),
    issuers: demoIssuers(NOW, done),
    pdf: demoPdf(NOW, done),
    notices: demoNotices(NOW, done),
    imports: demoImports(done),
    approvals: demoApprovalsPort(state.approvals, done),
    guard: demoGuardPort(state.approvals),
    domainKeys: {
      list: async () => ({
        company: { id: `openpgp/${'4c'.repeat(20)}`, technology: 'openpgp', endsAtMs: null },
        domains: [...state.domains].map((domain) => ({
          domain,
          keys: [...state.certificates.keys()]
            .filter((id) => id.startsWith('smime/'))
            .slice(0, 1)
            .map((id) => ({ id, technology: 'smime' as const, endsAtMs: NOW + 700 * DAY })),
        })),
      }),
      renew: async ({ domain, technology }, by) => {
        done(`renew ${technology} of ${domain}`, by);
        return [`${technology}/${'1a'.repeat(32)}`];
      },
      retire: async ({ domain }, by) => done(`retire ${domain}`, by),
    },
    residentKeys: {
      read: async () => ({
        residence: { authorities: true, signing: false, decryption: false, dkim: false },
        hasHsm: true,
        keys: [
          {
            ...{ keyId: 'k-people-2', owner: 'people-2', usage: 'authority', status: 'active' },
            gateways: ['gateway-1'],
            tokens: 1,
            technology: 'smime',
            sealedCopy: true,
          },
        ],
        use: null,
      }),
      find: async () => ({ added: 0, lacking: 0, withdrawn: 0 }),
      plan: async () => [
        { ...ANNAS_KEY, problem: null },
        { ...ANNAS_KEY, keyId: 'k-anna-2', problem: 'the token lacks CKM_ECDSA' },
      ],
      importKeys: async () => [{ ...ANNAS_KEY, problem: null }],
      eraseCopies: async () => [{ ...ANNAS_KEY, problem: null }],
      choose: async (_, by) => done('chooseResidence', by),
    },
    tokens: demoTokens(NOW, done),
    alarms: demoAlarms(NOW),
    upgrade: demoUpgrade(state, done),
    builtInWebmail: demoBuiltInWebmail(done),
    serviceAddress: demoAddress(done),
    drill: demoDrill(done),
    checklist: demoChecklist(done),
    reports: demoReports(done),
    ...demoMachine(NOW, done),
    timeStamps: demoTimeStamps(NOW, done),
    ...demoSms(NOW, done),
    ...demoErasure(NOW, done),
    logSettings,
    preview: demoPreviews(state.held, done),
    ediscovery: { begin: async () => ({ jobId: '' }), decrypt: async () => [], finish: async () => {} },
    backups: demoBackups(NOW, done),
    dkim: demoDkim(NOW, done),
    connectionRules: demoDoor(NOW, done),
    ...demoSetup(),
    queue: {
      list: async () => state.queue.map((row) => ({ ...row, waiting: row.recipients })),
      queuedEverywhere: async (question) => ({
        ...pageAfterCursor(
          state.queue.map((row) => ({ ...row, waiting: row.recipients, gateway: '' })),
          queuedCursor,
          question,
        ),
        total: state.queue.length,
        domains: state.queue.map(({ recipients: [first = ''], queuedAtMs: oldestMs, lastAnswer }) => ({
          ...{ domain: first.replace(/.*@/, ''), mails: 1, stopped: 0, oldestMs, lastAnswer },
        })),
        hasMoreDomains: false,
        fresh: 0,
        silent: [],
        partial: [],
      }),
      explainRoute: async (address) => explainRoute(settingsSchema.parse({}), address),
      actOnDomain: async () => ({ messages: { done: 1 }, unconfirmed: [], silent: [] }),
      held: async () => state.held,
      heldEverywhere: async (question) => {
        const list = filterHeldRows(state.held, question);
        return { ...list, rows: list.rows.map((row) => ({ ...row, gateway: '' })), silent: [], partial: [] };
      },
      outline: async () => demoOutline,
      preview: async () => demoPreview,
      digest: async () => null,
      setDigest: async (_settings, by) => done('setDigest', by),
      act: async ({ act }, by) => void done(act, by),
      actOnMany: async ({ act, ids }, by) => {
        done(act, by);
        return ids.map((id) => ({ id, problem: null }));
      },
    },
    certificates: {
      list: async ({ search, kind, technology, page, pageRows }) =>
        paged(
          [...state.certificates.values()].filter(
            (c) =>
              (kind === null || c.kind === kind) &&
              (technology === null || c.technology === technology) &&
              `${c.name} ${c.addresses}`.toLowerCase().includes(search.toLowerCase()),
          ),
          page,
          pageRows,
        ),
      of: async ({ owner }) => [...state.certificates.values()].filter((c) => c.addresses.includes(owner)),
      get: async (id) => state.certificates.get(id) ?? null,
      look: async ({ fileName, password }) => {
        if (fileName.endsWith('.p12') && password !== 'geheim') {
          throw new AdminRefusal('wrong-password', 'the password does not open the file');
        }
        const about = {
          fingerprint: '1a'.repeat(32),
          addresses: ['petra@partner.example'],
          issuer: 'CN=Partner CA',
          notBeforeMs: NOW - DAY,
          notAfterMs: NOW + 300 * DAY,
        };
        const id = `smime/${about.fingerprint}`;
        return {
          entries: [
            { what: 'certificate', name: 'petra@partner.example', outcome: 'new', note: '', id, about },
          ],
        };
      },
      import: async ({ fileName, password }, by) => {
        if (fileName.endsWith('.p12') && password !== 'geheim') {
          throw new AdminRefusal('wrong-password', 'the password does not open the file');
        }
        done('import', by);
        const id = `smime/${'1a'.repeat(32)}`;
        return {
          entries: [
            { what: 'certificate', name: 'petra@partner.example', outcome: 'imported', note: '', id },
            {
              what: 'certificate',
              name: 'nobody',
              outcome: 'refused',
              note: 'it names no mail address',
              id: null,
            },
          ],
        };
      },
      export: async ({ id, format }) => {
        known(state.certificates.get(id));
        return { fileName: `c.${format}`, mediaType: 'application/x-pem-file', bytes: Buffer.from('PEM') };
      },
      exportMany: async () => ({
        fileName: 'keys.zip',
        mediaType: 'application/zip',
        bytes: Buffer.from('PK'),
      }),
      exportPrivate: async ({ id }, by) => {
        known(state.certificates.get(id));
        done('exportPrivate', by);
        if (state.approvals.demandedFor.length > 0)
          throw new AdminRefusal('needs-consent', 'request 1234abcd');
        return { fileName: 'c.p12', mediaType: 'application/x-pkcs12', bytes: Buffer.from('P12') };
      },
      conflicts: async ({ page, pageRows }) => {
        const [inUse, , , key] = [...state.certificates.values()];
        const came = { ...known(inUse), id: `smime/${'5f'.repeat(32)}`, fingerprint: '5f'.repeat(32) };
        const rows = [
          {
            address: 'petra@partner.example',
            came: { ...came, trust: 'undecided' as const },
            inUse: known(inUse),
          },
          { address: 'lea@liberty.example', came: known(key), inUse: null },
        ];
        return paged(rows, page, pageRows);
      },
      endings: async ({ page, pageRows, renewal = 'all' }) =>
        paged(
          demoEndings(NOW).filter(
            (row) => renewal === 'all' || renewsItself(row, NOW, false) === (renewal === 'automatic'),
          ),
          page,
          pageRows,
        ),
      recoverable: async ({ address }) => demoRecoverable(NOW, address),
      recover: async (_request, by) => {
        done('recover', by);
        return { fileName: 'keys.zip', mediaType: 'application/zip', bytes: Buffer.from('PK') };
      },
      setTrust: async ({ id, trust }, by) => {
        state.certificates.set(id, {
          ...known(state.certificates.get(id)),
          trust,
          usable: trust === 'trusted',
        });
        done(`trust ${trust}`, by);
      },
      revoke: async ({ id, reason }, by) => {
        const before = known(state.certificates.get(id));
        if (before.revoked) throw new AdminRefusal('revoked', 'revoked before');
        state.certificates.set(id, { ...before, revoked: true, usable: false, revocationReason: reason });
        done('revoke', by);
      },
      renewKey: async ({ id }, by) => {
        known(state.certificates.get(id));
        done('renewKey', by);
      },
      exportRevocation: async ({ id }, by) => {
        known(state.certificates.get(id));
        done('exportRevocation', by);
        return { fileName: 'c.revocation.asc', mediaType: 'application/pgp-keys', bytes: Buffer.from('PGP') };
      },
      chooseProfile: async ({ profile }, by) => done(`profile ${profile}`, by),
      assign: async ({ to }, by) => done(`assign ${to}`, by),
      unassign: async ({ to }, by) => done(`unassign ${to}`, by),
      chooseTagMark: async ({ domain }, by) => done(`tags of ${domain}`, by),
      firstUse: async () => [
        { domain: '*', enabled: false },
        { domain: 'partner.example', enabled: true },
      ],
      firstUseKeys: async () => ({ rows: [], total: 0 }),
      chooseFirstUse: async ({ domain }, by) => done(`first use for ${domain}`, by),
      createKeys: async (_request, by) => {
        done('createKeys', by);
        return [`smime/${'1a'.repeat(32)}`];
      },
    },
    keySearch: demoKeySearch(done),
    discovery: demoDiscovery(done, logSettings),
    tlsOut: demoTlsOut,
    ...demoCloud(done),
    scanners: demoScanners,
    devices: demoDevices(done),
    directory: demoDirectory(done, logSettings),
    directories: demoDirectories(done),
    deputies: {
      list: async () => state.deputies,
      appoint: async (request, by) => {
        state.deputies.push({ ...request, isActive: true });
        done('appointDeputy', by);
      },
      dismiss: async ({ address }, by) => {
        state.deputies.splice(
          state.deputies.findIndex((row) => row.address === address),
          1,
        );
        done('dismissDeputy', by);
      },
    },
    externalUsers: {
      setLanguage: async (_, by) => done('setExternalLanguage', by),
      list: async ({ search, page, pageRows }) =>
        paged(
          EXTERNAL_USERS.filter(({ address }) => address.includes(search)),
          page,
          pageRows,
        ),
    },
    people: {
      search: async ({ search, page, pageRows }) =>
        paged(
          [...state.people.keys()]
            .map(summaryOf)
            .filter((row) => `${row.address} ${row.name}`.includes(search)),
          page,
          pageRows,
        ),
      get: async ({ address }) => summaryOf(address),
      async locate({ name }) {
        const domain = name.slice(name.indexOf('@') + 1);
        return domain.includes('.') ? { name, domain, isOurs: state.domains.has(domain) } : null;
      },
      list: async ({ search, page, pageRows }) =>
        paged(
          [...state.people]
            .filter(([address, { name }]) => `${address} ${name}`.includes(search))
            .map(([address, p]) => ({ address, ...p, smime: p.enrolled ? 2 : 0, openpgp: 0, sinceMs: NOW })),
          page,
          pageRows,
        ),
      enroll: async ({ address, name }, by) => {
        state.people.set(address, { name, enrolled: true });
        done('enroll', by);
      },
      withdraw: async ({ address }, by) => {
        state.people.set(address, { ...known(state.people.get(address)), enrolled: false });
        done('withdraw', by);
      },
      domains: async () =>
        [...state.domains].map((domain) => ({
          domain,
          language: 'en',
          recipientCheck: 'mail-server',
          published: true,
          users: 2,
          people: 2,
          sinceMs: NOW,
        })),
      addDomain: async ({ domain }, by) => {
        if (state.domains.has(domain)) throw new AdminRefusal('already-known', domain);
        state.domains.add(domain);
        done('addDomain', by);
      },
      setDomainLanguage: async (_request, by) => done('setDomainLanguage', by),
      setRecipientCheck: async (_request, by) => done('setRecipientCheck', by),
      setPublished: async (_request, by) => done('setPublished', by),
      removeDomain: async ({ domain }, by) => {
        state.domains.delete(domain);
        done('removeDomain', by);
      },
    },
    decisions: demoDecisions,
    policy: {
      state: async () => ({
        published: {
          book: state.published,
          position: '1281',
          atMs: NOW - DAY,
          by: 'operator/admin',
          reason: 'first rules',
        },
        draft: state.draft && { book: state.draft, savedAtMs: NOW, by: 'operator/admin', schedule },
        version: state.version,
        canUndo: before !== null,
      }),
      schedule: async ({ version, fromMs }, by) => {
        fitsVersion(version);
        schedule = fromMs === null ? null : { fromMs, by: by.actor, reason: by.reason };
        done(`schedule ${fromMs}`, by);
      },
      before: async () => before,
      routes: async () => ['clinic-relay'],
      check: async () => [],
      undo: async ({ version }, by) => {
        fitsVersion(version);
        [state.published, before] = [known(before ?? undefined), state.published];
        done('undo', by);
      },
      saveDraft: async ({ book, version }, by) => {
        fitsVersion(version);
        state.draft = book;
        done('saveDraft', by);
      },
      discardDraft: async ({ version }, by) => {
        fitsVersion(version);
        state.draft = null;
        done('discardDraft', by);
      },
      publish: async ({ version }, by) => {
        fitsVersion(version);
        before = state.published;
        state.published = state.draft ?? state.published;
        state.draft = null;
        done('publish', by);
      },
      explain: async ({ mail }) =>
        ('bytes' in mail ? ['read@from-the-file.example'] : mail.recipients).map((recipient) => ({
          recipient,
          direction: 'outgoing',
          rule: 'Outgoing',
          actions: ['encrypted with S/MIME', 'signed with S/MIME as anna@example.org'],
          actionCodes: [
            reason('step.encrypted', { method: methodName('smime') }),
            reason('step.signed', { method: methodName('smime'), signer: 'anna@example.org' }),
          ],
          reasons: [
            {
              rule: 'Bounces to the outside',
              matched: false,
              why: 'its condition does not hold',
              when: {
                group: 'all',
                holds: false,
                members: [
                  { condition: { direction: 'outgoing' }, holds: true, saw: 'outgoing' },
                  { condition: { isBounce: true }, holds: false, saw: 'no' },
                ],
              },
            },
            {
              rule: 'Outgoing',
              matched: true,
              why: 'its condition holds',
              when: { condition: { direction: 'outgoing' }, holds: true, saw: 'outgoing' },
            },
          ],
          copies: [
            {
              deliverTo: recipient,
              result: 'encrypted by smime, signed',
              resultCode: reason('result.encryptedSigned', { method: methodName('smime') }),
              encryptsWith: {
                method: 'smime',
                name: 'CN=Petra Partner',
                issuer: 'CN=Partner CA',
                fingerprint: 'ab'.repeat(32),
              },
              signsWith: null,
              header: [
                { name: 'From', value: 'anna@example.org' },
                { name: 'Subject', value: '[...]' },
              ],
            },
          ],
          result: 'encrypted by smime, signed',
          resultCode: reason('result.encryptedSigned', { method: methodName('smime') }),
        })),
    },
    get signIn() {
      return signInService(state.signIn, this.operators);
    },
    operators: {
      list: async () => [...state.operators.values()].map(({ passwordHash: _, ...row }) => row),
      credential: async (id) => state.operators.get(id) ?? null,
      create: async (request, by) => {
        if (state.operators.has(request.id)) throw new AdminRefusal('already-known', request.id);
        const { organisation = null, ...given } = request;
        state.operators.set(request.id, { ...given, organisation, enabled: true });
        done('createOperator', by);
      },
      setScope: async ({ id, organisation }, by) => {
        state.operators.set(id, { ...known(state.operators.get(id)), organisation });
        done('setScope', by);
      },
      setRoles: async ({ id, roles }, by) => {
        state.operators.set(id, { ...known(state.operators.get(id)), roles });
        done('setRoles', by);
      },
      setPassword: async ({ id, passwordHash, mustChange }, by) => {
        state.operators.set(id, { ...known(state.operators.get(id)), passwordHash, mustChange });
        done('setPassword', by);
      },
      setEnabled: async ({ id, enabled }, by) => {
        state.operators.set(id, { ...known(state.operators.get(id)), enabled });
        done('setEnabled', by);
      },
    },
    roles: {
      list: async () => [...roles].map(([name, permissions]) => ({ name, permissions, operators: [] })),
      review: async () => state.roleReview,
      confirmSplit: async (_, by) => {
        state.roleReview = { isConfirmed: true, rows: [] };
        done('confirmSplit', by);
      },
      set: async ({ name, permissions }, by) => {
        roles.set(name, permissions);
        done('setRole', by);
      },
      remove: async ({ name }, by) => {
        roles.delete(name);
        done('removeRole', by);
      },
    },
    organisations: {
      list: async () => [...state.organisations.values()],
      directoryNames: async () => ({ groups: [], attributes: {} }),
      isolate: async ({ name }, by) => {
        state.organisations.set(name, { ...state.organisations.get(name)!, needsIsolation: false });
        done('isolate', by);
      },
      assignList: async ({ list, organisation }, by) => {
        const row = state.organisations.get(organisation ?? '');
        if (row) state.organisations.set(row.name, { ...row, lists: [...row.lists, list.toLowerCase()] });
        done('assignList', by);
        return { exists: true };
      },
      add: async ({ name }, by) => {
        state.organisations.set(name, {
          name,
          domains: [],
          ownRules: false,
          readElsewhere: [],
          lists: [],
          needsIsolation: false,
          operators: [],
        });
        done('addOrganisation', by);
      },
      remove: async ({ name }, by) => {
        state.organisations.delete(name);
        done('removeOrganisation', by);
      },
      giveDomain: async ({ domain, organisation }, by) => {
        for (const [name, one] of state.organisations)
          state.organisations.set(name, { ...one, domains: one.domains.filter((other) => other !== domain) });
        const row = known(state.organisations.get(organisation));
        state.organisations.set(organisation, { ...row, domains: [...row.domains, domain] });
        done('giveDomain', by);
      },
    },
    past: demoPast,
    audit: {
      history: async () => [],
      events: async ({ before, limit, search }) => {
        const fitting = auditRows.filter((row) => `${row.kind} ${row.reason}`.includes(search));
        const from = before === null ? 0 : fitting.findIndex((row) => BigInt(row.position) < BigInt(before));
        return { rows: from === -1 ? [] : fitting.slice(from, from + limit), next: null };
      },
    },
    mailbox: {
      list: async () => state.mailbox.map(({ source: _, ...row }) => row),
      get: async (id) => known(state.mailbox.find((mail) => mail.id === id)),
      document: async () => Buffer.from('<p>Our offer</p>'),
      file: async () => ({ name: 'offer.pdf', type: 'application/pdf', content: Buffer.from('%PDF-') }),
      sendSample: async ({ technology }) => {
        const first = known(state.mailbox[0]);
        const protection = technology === 'smime' ? 'smime-encrypted' : 'openpgp-encrypted';
        state.mailbox.unshift({ ...first, id: randomUUID(), protection, arrivedAtMs: Date.now() });
        return SENT_MESSAGE;
      },
      send: async () => SENT_MESSAGE,
      answerEncrypted: async ({ id }) => void known(state.mailbox.find((mail) => mail.id === id)),
      clear: async () => void state.mailbox.splice(0),
    },
  };
}
