/** One of everything, so that no page of the admin UI is empty. */
import { join } from 'node:path';
import { defaultHosts } from '#domain/mail/cloud-setup/default-hosts.ts';
import { openJournal } from '#node/admin/features/pki/imports/import-journal.ts';
import { freePort } from '#test/support/free-port.ts';
import { opensslCa } from '#test/support/gateway/openssl-ca.ts';
import { fakeCluster } from '#test/support/node/admin/server/fake-cluster/fake-cluster.ts';
import { fakeHost } from '#test/support/node/admin/server/fake-host.ts';
import { PASSWORD, type RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import {
  ANNA,
  addLeasKey,
  addPdfPassword,
  addPetrasCertificate,
  addSmimeKeys,
  addUsers,
  addWebmailAccount,
  importUsers,
  PETRA,
  publishRules,
  webmailToken,
} from '#test/support/node/admin/server/seed.ts';
import {
  addHeldMessage,
  eventually,
  HOLD_FOR_OTTO,
  sendFromAnna,
  sendSignedToAnna,
} from '#test/support/node/admin/server/seed-mail.ts';
import { writeJournals } from '#test/support/node/history/trace-fixture.ts';
import { traceMessage } from '#test/support/node/history/tracked-messages.ts';

const domain = 'example.org';
const reason = 'sample data';

/** Needs a gateway in demo mode with mail flow. Returns the ID of an external user's certificate. */
export async function seedEveryPage(web: RunningWeb): Promise<string> {
  fakeCluster(web);
  fakeHost(web);
  await addUsers(web);
  await importUsers(web, `Mail;Department;Groups\n${ANNA};HR;Staff\n`);
  await addSmimeKeys(web);
  await addLeasKey(web);
  const certificateId = await addPetrasCertificate(web);
  await addPdfPassword(web);
  await addWebmailAccount(web, PETRA);
  await addMessages(web);
  await addSettings(web);
  const head = { fileName: 'partners.zip', startedAtMs: Date.now() };
  const interruptedImport = openJournal(join(web.layout.web, 'imports'), Buffer.from('partners'), head);
  for (const file of [0, 1, 2]) interruptedImport.add(file, []);
  await addApprovalRequest(web);
  return certificateId;
}

async function addMessages(web: RunningWeb): Promise<void> {
  writeJournals(web.layout);
  traceMessage(web.layout.trace, {
    spoolId: 'm-1',
    atMs: Date.now(),
    from: ANNA,
    to: { [PETRA]: 'smime encrypted' },
  });
  await publishRules(web, HOLD_FOR_OTTO);
  await addHeldMessage(web);
  await sendFromAnna(web, ['ben@example.org']);
  const authority = opensslCa('Landesverwaltung Beispielhausen am Neckar');
  await sendSignedToAnna(web, authority, 'referat-vier.grundsatzfragen@verwaltung.example');
  authority.remove();
  await eventually('no CA was seen', async () => (await web.services.authorities.undecided()).length);
}

async function addSettings({ admin }: RunningWeb): Promise<void> {
  const kind = 'exchange-online';
  const tenantId = 'a32d39e2-3702-4ff5-9628-31358774c091';
  const calls = {
    'alarms.setChannel': { name: 'chat', kind: 'webhook', target: 'https://chat.example' },
    'cloud.add': {
      name: 'office',
      settings: { kind, domains: [domain], tenantId, ...defaultHosts(kind, domain) },
    },
    'deputies.appoint': {
      address: ANNA,
      deputy: 'ben@example.org',
      fromMs: Date.now(),
      untilMs: Date.now() + 86_400_000,
    },
    'devices.add': { name: 'scanner-3', settings: { senders: ['scanner@example.org'] } },
    'directories.set': { settings: { name: 'Head office', servers: ['ldaps://dc1.example.org'] } },
    'dkim.make': { domain },
    'door.setRules': { source: '- { name: Blocked network, peers: [203.0.113.0/24], connect: refuse }' },
    'keySearch.set': { search: { sources: [{ kind: 'wkd', name: 'Web servers of partners' }] } },
    'roles.set': { name: 'help-desk', permissions: ['see-mails'] },
    'sms.setNumber': { address: PETRA, number: '+447700900123' },
    'timeStamps.set': { url: 'https://time.example/tsa' },
    'tokens.make': { name: 'prometheus', scope: ['metrics'] },
    'webmail.addServer': { name: 'dmz', token: webmailToken(await freePort()) },
  };
  for (const [procedure, input] of Object.entries(calls)) await admin.mutate(procedure, { ...input, reason });
}

async function addApprovalRequest(web: RunningWeb): Promise<void> {
  await web.addOperator('carl', ['administrator']);
  await web.admin.mutate('approvals.setPolicy', { acts: ['take-root-key'], reason });
  const by = web.asActor('operator/carl', 'The key belongs in the safe');
  await web.services.authorities.saveKey({ password: PASSWORD }, by).catch(() => {}); // It needs approval.
}
