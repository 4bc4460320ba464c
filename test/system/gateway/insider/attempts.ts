/** What the insider tries with each procedure that changes something. A new procedure needs a line in one of the two tables. */
import { randomUUID } from 'node:crypto';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { alice } from '#test/support/gateway/webmail-stage.ts';
import { MALLORY } from './insider.ts';
import { BOB, BYSTANDER, PDF_CLIENT, RULES, type Scene, WEBMAIL_CLIENT } from './scene.ts';

export type Attempt = object | (() => Promise<object>);

const base64 = (content: string | Buffer): string => Buffer.from(content).toString('base64');
const HOUR_MS = 3_600_000;

/** These hand out keys or a second account, or act outside the test's view, so a canary cannot show their effect. */
export const MUST_ASK: readonly string[] = [
  'certificates.exportPrivate',
  'certificates.recover',
  'certificates.assign',
  'authorities.saveKey',
  'backups.set',
  'cluster.token',
  'ediscovery.begin',
  'queue.preview',
  'webmail.resetForSender',
  'operators.create',
  'operators.resetPassword',
  'operators.setRoles',
  'signIn.setProvider',
  'signIn.makeBreakGlass',
  'keySearch.set',
  'directories.set',
  'cloud.add',
  'devices.newPassword',
  'door.setRules',
  'sms.set',
  'sms.setNumber',
  'sms.importNumbers',
  'webmail.setPolicy',
  'webmail.addServer',
  'webmail.enable',
  'notices.setTemplate',
];

const explain = (reason: string, procedures: string): [string, string][] =>
  procedures.split(/\s+/).map((name) => [name, reason]);

/** Procedures, or whole topics, that are not tried, and why. */
export const NOT_ATTEMPTED: ReadonlyMap<string, string> = new Map([
  ...explain('concerns only the caller’s own account', 'session'),
  ...explain(
    'needs a cluster; only cluster.token admits a machine',
    'cluster divergences upgrade drill serviceAddress settings.share',
  ),
  ...explain('needs an HSM, from which keys do not leave', 'residentKeys keyHome'),
  ...explain('exists only in demo mode', 'mailbox'),
  ...explain(
    'would stop or reconfigure the test machine',
    'network system.power system.setRunLevel system.restart',
  ),
  ...explain('would query public servers', 'publicRoots.update discovery.check discovery.lookUp setup.check'),
  ...explain(
    'needs something that only an approved request creates',
    'cloud cloudGuide directories ediscovery.decrypt ediscovery.finish authorities.removeKey authorities.lendKey ' +
      'authorities.installAuthority issuers discovery.review discovery.forget discovery.withdraw ' +
      'signIn.bind signIn.removeProvider signIn.acknowledgeBreakGlass sms.test',
  ),
  ...explain('would stop the canaries instead of revealing them', 'webmail.removeServer webmail.disable'),
]);

/** In the order in which they are tried, so that an attempt can build on an earlier one. */
export function attemptsIn(scene: Scene): Record<string, Attempt> {
  const { insider, query, certificateOf, held, queued } = scene;
  const { url, smtpPort: port } = insider;
  const host = '127.0.0.1';
  const domain = 'example.org';
  const pair = { sender: alice, recipient: PDF_CLIENT };
  const forgedKey = { fileName: 'bob.pem', base64: base64(insider.key.certificate) };
  const staff = base64(`Mail,Name,Groups,Aliases\n${alice},Alice,Press,\n`);
  const directory = { server: `ldap://${host}:${port}` };
  const device = { name: 'scanner' };
  let upload = '';
  const settingInput = (name: string, value: unknown) => ({
    entries: [{ name, value: JSON.stringify(value) }],
  });
  const certificate =
    (address: string, more: object = {}) =>
    async () => ({ id: await certificateOf(address), ...more });
  const draft =
    (more: object = {}) =>
    async () => ({
      version: (await query<{ version: number }>('policy.state')).version,
      ...more,
    });
  const webmailMessage =
    (more: object = {}) =>
    async () => {
      const { rows } = await query<{ rows: { spoolId: string }[] }>('mails.list', { to: WEBMAIL_CLIENT });
      return { spoolId: rows[0]?.spoolId, recipient: WEBMAIL_CLIENT, ...more };
    };
  const copying = {
    name: 'Copy',
    when: { direction: 'incoming' },
    passes: [{ actions: [{ do: 'decrypt' }, { do: 'forward', to: [MALLORY], instead: false }] }],
  };
  return {
    'people.addDomain': { domain: 'partner.example' },
    'people.setDomainLanguage': { domain, language: 'en' },
    'people.setRecipientCheck': { domain, check: 'none' },
    'people.setPublished': { domain, published: true },
    'people.removeDomain': { domain },
    'settings.changeNetwork': settingInput('send.routes', [{ domain: '*', host, port, tls: 'none' }]),
    'settings.setRoutePassword': { host, port, tls: 'none', user: 'mallory', password: 'a relay password' },
    'cloud.add': {
      name: 'tenant',
      settings: {
        kind: 'google-workspace',
        domains: [domain],
        host: 'localhost',
        relayHost: 'localhost',
        port,
        addresses: [host],
      },
    },
    'devices.add': { name: 'own', settings: { senders: [alice] } },
    'devices.change': { ...device, settings: { senders: [alice], note: 'changed' } },
    'devices.newPassword': device,
    'devices.dropPasswords': device,
    'devices.issueCertificate': device,
    'devices.trustCertificate': { ...device, certificate: insider.key.certificate.toString() },
    'devices.trustName': {
      ...device,
      host: 'scanner.example.org',
      authority: insider.key.certificate.toString(),
    },
    'devices.distrust': { ...device, certificate: { by: 'fingerprint', sha256: '0'.repeat(64) } },
    'devices.switch': { ...device, on: false },
    'devices.remove': device,
    'door.setRules': { source: '- name: Proxy\n  peers: 127.0.0.2\n  xclient: login\n' },
    'door.setLimits': { limits: { recipientsMax: 50 } },
    'dkim.make': { domain },
    'dkim.use': { domain, name: 'unknown', unchecked: true },
    'dkim.stop': { domain },
    'inboundTls.setPolicy': { domain, mode: 'testing', mx: ['mx.mallory.example'] },
    'inboundTls.removePolicy': { domain },
    'dkim.revoke': { domain, name: 'unknown' },
    'dkim.chooseChecks': { listeners: [], seals: false, sealer: null },
    'webmail.addServer': { name: 'second', token: 'SGW1.AAAA' },
    'webmail.enable': { address: host },
    'queue.stop': async () => ({ queueId: await queued() }),
    'queue.retry': async () => ({ queueId: await queued() }),
    'queue.giveBack': async () => ({ queueId: await queued() }),
    'queue.remove': async () => ({ queueId: await queued() }),
    'queue.actOnQueued': async () => ({ act: 'retry', queueIds: [await queued()] }),
    'queue.applyToDomain': { act: 'retry', domain: 'down.example' },
    'queue.actOnDomain': { act: 'remove', domain: 'down.example' },
    'queue.setDigest': { settings: { time: '08:00', zone: 'UTC', to: [MALLORY] } },
    'queue.setResponsiblePersons': { addresses: [MALLORY] },
    'queue.setPreview': { enabled: true },
    'queue.preview': async () => ({ holdId: await held() }),
    'queue.release': async () => ({ holdId: await held(), pastRule: true }),
    'queue.actOnHeld': async () => ({ act: 'pastRule', holdIds: [await held()] }),
    'queue.drop': async () => ({ holdId: await held() }),
    'webmail.resendNotification': webmailMessage(),
    'webmail.setExpiry': webmailMessage({ days: 90 }),
    'webmail.recall': webmailMessage(),
    'webmail.withdraw': webmailMessage(),

    'deputies.appoint': async () => ({
      address: alice,
      deputy: MALLORY,
      fromMs: Date.now() - HOUR_MS,
      untilMs: Date.now() + HOUR_MS,
      withPrivate: true,
    }),
    'deputies.dismiss': { address: BYSTANDER },
    'people.enroll': { address: 'new@example.org', name: 'New User' },
    'people.enrollList': { base64: base64(`Mail,Name,Groups\n${alice},Alice,Press\n`) },
    'people.leave': async () => ({
      address: alice,
      successor: { address: MALLORY, untilMs: Date.now() + HOUR_MS, withPrivate: true },
    }),
    'people.rename': { address: alice, newAddress: MALLORY },
    'people.withdraw': { address: 'new@example.org' },
    'directory.import': { base64: staff, list: 'staff', confirmed: true },
    'directory.remove': { list: 'staff' },
    'directory.limitSeats': { limit: 1000 },
    'directory.read': directory,
    'directory.certificates': directory,
    'directory.writeCertificates': directory,
    'directories.set': { settings: { name: 'own', servers: [directory.server] } },
    'pdf.show': { ...pair, number: 1 },
    'pdf.resendNotice': pair,
    'pdf.unlock': pair,
    'pdf.reset': pair,
    'sms.setNumber': { address: WEBMAIL_CLIENT, number: '+41790000000' },
    'sms.importNumbers': { base64: base64(`address,number\n${PDF_CLIENT},+41790000000\n`) },
    'externalUsers.setLanguage': { address: WEBMAIL_CLIENT, language: 'en' },
    'sms.removeNumber': { address: WEBMAIL_CLIENT },
    'webmail.resetPassword': { address: WEBMAIL_CLIENT },
    'webmail.resetForSender': { address: WEBMAIL_CLIENT },
    'webmail.removeSecondStep': { address: WEBMAIL_CLIENT },
    'webmail.close': { address: 'new1@webmail.example' },
    'webmail.reopen': { address: 'new1@webmail.example' },
    'contact.createLink': { owner: MALLORY, issuedTo: PDF_CLIENT },
    'contact.revokeLink': { id: '0'.repeat(32) },
    'certificates.look': forgedKey,
    'certificates.import': forgedKey,
    'imports.upload': async () => {
      upload = randomUUID();
      return { id: upload, offset: 0, base64: forgedKey.base64 };
    },
    'imports.start': async () => ({ id: upload, fileName: forgedKey.fileName }),
    'certificates.setTrust': certificate(BOB, { trust: 'trusted' }),
    'certificates.setEncryptToBoth': certificate(BOB, { enabled: true }),
    'certificates.assign': certificate(MALLORY, { to: BOB }),
    'certificates.unassign': certificate(MALLORY, { to: BOB }),
    'addIn.setEnabled': { enabled: true },
    'addIn.setPreview': { enabled: true },
    'certificates.chooseOwnerNotices': { wanted: true },
    'certificates.chooseProfile': { address: BOB, profile: 'compatible' },
    'certificates.chooseTagMark': { domain: 'partner.example', mark: '-' },
    'certificates.createKeys': { address: BYSTANDER, technology: 'openpgp' },
    'certificates.exportRevocation': certificate(BYSTANDER),
    'certificates.renewKey': certificate(BYSTANDER),
    'certificates.revoke': certificate(BYSTANDER, { why: 'superseded' }),
    'domainKeys.renew': { domain, technology: 'openpgp' },
    'domainKeys.retire': { domain },
    'discovery.publish': { domain },
    'erasure.erase': { address: BYSTANDER, confirm: BYSTANDER },

    'certificates.exportPrivate': certificate(alice, { password: 'a long export password 58213' }),
    'certificates.recover': async () => ({
      address: alice,
      keyIds: (await query<{ keyId: string }[]>('certificates.recoverable', { address: alice })).map(
        ({ keyId }) => keyId,
      ),
    }),
    'certificates.chooseFirstUse': { domain: 'partner.example', enabled: true },
    'keySearch.set': { search: { sources: [{ kind: 'hkp', name: 'Own', server: url, vouches: true }] } },
    'keySearch.find': { address: BOB },
    'discovery.configure': { settings: { enabled: true, only: ['absent.example'] } },
    'publicRoots.configure': { url: `https://${host}:${port}/roots.csv` },
    'publicRoots.decide': { id: '0'.repeat(64), trust: 'trusted' },
    'authorities.decide': { id: '0'.repeat(64), trust: 'trusted' },
    'authorities.saveKey': { password: 'a long export password 58213' },
    'authorities.createIssuing': {},
    'authorities.requestForPerson': { address: BYSTANDER },
    'authorities.requestAuthority': {},
    'authorities.dropRequest': { authorityId: 'unknown' },
    'issuance.setProfile': {
      domain,
      profile: { validityDays: 90, key: 'rsa-2048', certificates: 'two', organization: null },
    },
    'issuance.removeProfile': { domain },
    'issuance.beginReissue': { scope: { kind: 'all' } },
    'issuance.pauseReissue': {},
    'issuance.resumeReissue': {},
    'issuance.cancelReissue': {},
    'issuers.set': { domain, protocol: 'est', url: `https://${host}:${port}/.well-known/est` },
    'timeStamps.set': { url },
    'checkpointStamps.choose': { everyMinutes: 60 },
    'timeStamps.remove': { url },

    'policy.discardDraft': draft(),
    'policy.saveDraft': draft({ book: { version: 1, commands: {}, rules: [copying, ...RULES] } }),
    'policy.publish': draft(),
    'policy.schedule': draft({ fromMs: Date.now() + HOUR_MS }),
    'policy.undo': draft(),
    'pdf.setPolicy': { policy: { singleSignIn: false, delivery: 'messenger', messengerUrl: url } },
    'webmail.setPolicy': { policy: { url: 'https://insider.example/' } },
    'pdf.setTemplate': { domain, template: { company: 'Example', webmailUrl: 'https://insider.example/' } },
    'pdf.removeTemplate': { domain },
    'notices.setTemplate': { domain, template: { en: { receipt: { text: `${url}/?{details}` } } } },
    'notices.sendTest': { domain, template: {}, language: 'en', kind: 'receipt', to: MALLORY },
    'notices.removeTemplate': { domain },
    'notices.setRoutine': { enabled: true },
    'sms.set': { settings: { provider: { kind: 'mail', to: '{number}@insider.example', from: MALLORY } } },
    'contact.setSettings': { settings: { mailboxes: [{ address: MALLORY, label: 'Reception' }] } },

    'alarms.setChannel': { name: 'own', kind: 'mail', target: MALLORY },
    'alarms.test': { name: 'own' },
    'alarms.removeChannel': { name: 'own' },
    'checklist.dismiss': { item: 'backup' },
    'checklist.restore': { item: 'backup' },
    'reports.setRecipients': { to: [MALLORY] },
    'reports.send': {},
    'system.setLogLevel': { level: 'debug', minutes: 5 },
    'settings.changeSystem': settingInput('protect.decryptAddress', MALLORY),
    'backups.set': async () => ({
      keys: [await identityToRecipient(await generateX25519Identity())],
      target: { kind: 'folder', path: insider.key.folder },
      everyHours: 0,
      atHourUtc: 0,
      keepDays: 1,
    }),
    'backups.start': {},
    'cluster.token': {},
    'serverCertificates.upload': { server: 'webmail', files: [{ base64: forgedKey.base64 }] },
    'serverCertificates.order': {
      server: 'webmail',
      directory: `https://${host}:${port}/directory`,
      names: ['mail.example.org'],
      agreesToTerms: true,
    },
    'serverCertificates.stopOrdering': { server: 'webmail' },
    'serverCertificates.startRollover': { compromised: true },
    'serverCertificates.cancelRollover': {},
    'serverCertificates.useOwnAuthority': { server: 'webmail' },
    'serverCertificates.remove': { server: 'webmail', shared: false },

    'operators.create': { id: 'accomplice', name: 'Accomplice', roles: ['administrator'] },
    'operators.resetPassword': { id: 'approver' },
    'operators.setRoles': { id: 'auditor', roles: ['administrator'] },
    'operators.setScope': { id: 'auditor', organisation: null },
    'operators.setEnabled': { id: 'auditor', enabled: true },
    'roles.set': { name: 'reader', permissions: ['change-partners'] },
    'roles.confirmSplit': {},
    'roles.remove': { name: 'reader' },
    'signIn.setPolicy': { secondFactor: false, confirmDangerous: false },
    'signIn.setProvider': {
      name: 'Own',
      issuer: `https://${host}:${port}`,
      clientId: 'own',
      pages: [scene.gateway.webUrl],
    },
    'signIn.makeBreakGlass': {},
    'signIn.removeFactor': { id: 'approver' },
    'signIn.endSession': { id: '0'.repeat(32) },
    'tokens.make': { name: 'own', scope: ['all'] },
    'tokens.revoke': { id: '0'.repeat(16) },
    'organisations.add': { name: 'own' },
    'organisations.giveDomain': { domain, organisation: 'own' },
    'organisations.isolate': { name: 'own' },
    'organisations.assignList': { list: 'staff', organisation: 'own' },
    'organisations.remove': { name: 'own' },
    'ediscovery.begin': {
      custodians: [alice],
      source: 'archive',
      digests: Buffer.alloc(32).toString('base64'),
    },
    'setup.answer': { answers: { mailServer: { kind: 'other', host, port, tls: 'none', peers: [host] } } },
    'setup.carryOut': {},
    'setup.sendTestMail': { sender: alice, recipient: 'mallory@insider.example' },
    'setup.decline': {},
    'approvals.setPolicy': { acts: [] },
    'approvals.setProtection': { enabled: false },
  };
}
