/**
 * What an erasure removes and what it must keep, with a real log and real keys.
 * test/cluster/gateway/erasure-story.test.ts has the full scenario.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { settingsDecider, settingsFileStream } from '#domain/admin/setup/settings-record.ts';
import { sharedSettingsDecider } from '#domain/admin/setup/shared-settings.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { externalRequestDecider, externalRequestStream } from '#domain/pki/certificates/external-request.ts';
import { ruleSetDecider, ruleSetStream } from '#domain/policy/rules/rule-set-record.ts';
import { erasureDecider, erasureStream } from '#domain/users/erasure/erasure.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import { readErasureProof } from '#node/admin/audit/erasure-proof.ts';
import { commands } from '#node/admin/cli/commands/users.ts';
import { createApprovalsService } from '#node/admin/features/access/approvals/approvals-service.ts';
import { requestApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import type { ClusterQuarantineList } from '#node/admin/features/mail/queue/queue-types.ts';
import type { CertificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { directoryService } from '#node/admin/features/users/directory/directory-service.ts';
import type { ErasureService } from '#node/admin/features/users/erasure/erasure-service.ts';
import { erasureService, findErasedPlaceholder } from '#node/admin/features/users/erasure/erasure-service.ts';
import { erasureRecordingPorts } from '#node/admin/features/users/erasure/execute-erasure.ts';
import { delegatesService } from '#node/admin/features/users/users/delegates-service.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { ACCESS_RULES } from '#node/admin/server/admin-router.ts';
import { awaitReadModels, perform } from '#node/admin/server/api/service-deps.ts';
import { resumeErasures } from '#node/privacy/erasure/erase.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { toNewEvent } from '#node/storage/ledger/execute.ts';
import { gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

let stage: RealParts;
let parts: Parameters<typeof erasureService>[0];
let erasure: ErasureService;
let certificates: CertificatesService;
/** Stands in for the queues; no mail flows here. */
let quarantined: { sender: string; recipients: string[] }[] = [];

before(async () => {
  stage = await realParts();
  const queue = {
    listQuarantinedEverywhere: async () =>
      ({
        rows: quarantined,
        total: quarantined.length,
        kinds: [],
        silent: [],
      }) as unknown as ClusterQuarantineList,
    listQueuedEverywhere: async () => ({
      rows: [],
      total: 0,
      next: null,
      domains: [],
      hasMoreDomains: false,
      fresh: 0,
      silent: [],
      partial: [],
    }),
  };
  parts = {
    ...stage.parts,
    queue,
    queryGateways: async () => [],
    eraseLocally: async () => {},
    cluster: { view: async () => ({ mode: 'single' }) as ClusterView },
  };
  erasure = erasureService(parts);
  certificates = certificatesService(stage.parts);
});
after(() => stage?.stop());

const erase = (address: string, operator = 'cli', despiteWaiting = false) =>
  erasure.erase({ address, confirm: address, despiteWaiting }, stage.asActor(operator));
const importBytes = (bytes: Uint8Array) =>
  certificates.import({ fileName: 'file', bytes, password: '' }, stage.asActor('cli'));
const readRemains = async (address: string): Promise<string[]> =>
  (await erasure.preview({ address })).remains.map(({ kind }) => kind);

/** The kinds of the events that contain the text. */
async function eventKindsWith(text: string): Promise<string[]> {
  const events = await parts.ledger.read(1n, 10_000);
  return events
    .filter(({ stream, actor, reason, payload }) =>
      `${stream} ${actor} ${reason} ${Buffer.from(payload)}`.includes(text),
    )
    .map(({ kind }) => kind);
}

async function setSharedSetting(scope: string, name: string, value: string): Promise<void> {
  const revision = (await parts.ledger.readStream('shared-settings')).length;
  const command = { gateway: 'other', revision, values: [{ scope, name, value }], setAsDefault: false };
  await perform(
    parts,
    sharedSettingsDecider,
    'shared-settings',
    { type: 'ChangeSharedSettings', ...command },
    stage.asActor('cli'),
  );
}

async function publishRuleFor(sender: string): Promise<void> {
  const ruleSet = {
    version: 1,
    commands: {},
    rules: [{ name: 'a', when: { sender: [sender] }, passes: [] }],
  };
  const event = { type: 'RuleBookPublished', book: ruleSet, at: parts.nowMs() } as never;
  await parts.ledger.append(
    [toNewEvent(ruleSetDecider, ruleSetStream(null), event, stage.asActor('cli'), 0)],
    'any',
  );
}

const importList = (list: string, text: string) =>
  directoryService(parts as never).import(
    { bytes: Buffer.from(text), encoding: null, columns: [], list, isPartial: false, confirmed: true },
    stage.asActor('cli'),
  );

/** Returns its ID. `names`: additional names, in OpenSSL syntax. */
async function importPartnerCertificate(address: string, names = ''): Promise<string> {
  const partner = opensslPartner(address + names);
  await importBytes(partner.certificate);
  partner.remove();
  return `smime/${parts.models.certificates.listByAddress(address).at(-1)?.facts.sha256}`;
}

describe('an erasure', () => {
  it('is not undone by importing an old file: the erased user gets no seat, and the report says what is recorded again', async () => {
    const ines = 'ines@example.org';
    const client = 'client@customer.example';
    const text = `mail,name\nInes@Example.org,Ines\n${client},Client\nivo@example.org,Ivo\n`;
    const file = { bytes: Buffer.from(text), encoding: null, columns: [], list: 'old', isPartial: false };
    const importOld = async (seats: boolean) => {
      const request = { ...file, seats, confirmed: true };
      return (await directoryService(parts as never).import(request, stage.asActor('cli'))).rows;
    };
    await importOld(true);
    for (const address of [ines, client]) await erase(address);
    const rows = await importOld(true);
    assert.deepEqual(
      rows.map(({ seat }) => seat),
      ['refused', 'external', 'present'],
    );
    assert.equal(parts.models.users.findEnrolled(ines), null);
    assert.match(rows[0]!.note, /was erased, so it gets no seat.*in the list for rules again/);
    assert.match(rows[1]!.note, /erased address in the list for rules again/);
    assert.equal(rows[2]!.note, '');
    await directoryService(parts as never).remove({ list: 'old' }, stage.asActor('cli'));
    assert.match((await importOld(false))[0]!.note, /^The import records this erased address/);
    await directoryService(parts as never).remove({ list: 'old' }, stage.asActor('cli'));
  });

  it('removes OpenPGP keys, list rows and delegations, and the keys can no longer be exported', async () => {
    const olga = 'olga@example.org';
    const { models, keys, nowMs } = parts;
    for (const address of [olga, 'otto@example.org'])
      await certificates.createKeys({ address, technology: 'openpgp' }, stage.asActor('cli'));
    const delegation = {
      fromMs: nowMs(),
      untilMs: nowMs() + 86_400_000,
      keepsMail: true,
      withPrivate: false,
    };
    await delegatesService(parts).appoint(
      { address: 'otto@example.org', deputy: olga, ...delegation },
      stage.asActor('cli'),
    );
    const bytes = Buffer.from(`mail,department\n${olga},HR\notto@example.org,Sales\n`);
    const file = { bytes, encoding: null, columns: [], list: '', isPartial: false, confirmed: true };
    await directoryService(parts as never).import(file, stage.asActor('cli'));
    const { keyId, publicKey } = models.ownKeys.listByAddress(olga)[0]!.facts;
    const exportKey = () =>
      keys.exportOpenPgp({
        keyId,
        publicKey: Buffer.from(publicKey, 'base64url'),
        passphrase: 'long enough',
      });
    assert.ok((await readRemains(olga)).includes('foreign-certificate'));

    await erase(olga);
    await assert.rejects(exportKey(), { code: 'no-such-key' });
    assert.deepEqual(models.ownKeys.listByAddress(olga), []);
    assert.deepEqual([...models.delegations.all()], []);
    assert.deepEqual(
      models.directory.lists().flatMap(({ entries }) => [...entries.keys()]),
      ['otto@example.org'],
    );
    assert.equal(models.ownKeys.listByAddress('otto@example.org').length, 1);
    assert.equal(models.users.mayHaveSeat(olga), false, 'a new message does not give her a seat again');
  });

  it('tells the operator to cancel an order that is pending at an external CA', async () => {
    const address = 'otis@example.org';
    const order = {
      type: 'RequestExternally',
      keyId: 'k',
      request: '',
      issuer: 'https://ca.example',
    } as const;
    assert.deepEqual((await erasure.preview({ address })).follows, []);
    await perform(parts, externalRequestDecider, externalRequestStream(address), order, stage.asActor('cli'));
    let output = '';
    const api = { erasure: { preview: { query: erasure.preview }, erase: { mutate: () => erase(address) } } };
    const print = (_: unknown, ...lines: unknown[]): void => {
      output = lines.join('\n');
    };
    const input = { address, confirm: address, reason: 'test' };
    await commands['users erase']!.run!({ api, print } as never, input as never);
    assert.match(output, /^erased.*cancel it at the CA/s);
    assert.equal(parts.models.externalIssuing.getRequest(address).status, 'none');
  });

  it('keeps a distrusted certificate, and one that another address needs until that is erased too', async () => {
    const pia = 'pia@partner.example';
    const alias = 'p.alias@partner.example';
    const distrusted = await importPartnerCertificate(pia);
    await certificates.setTrust(
      { id: distrusted, trust: 'distrusted', publicly: false },
      stage.asActor('cli'),
    );
    const withAlias = await importPartnerCertificate(pia, `,email:${alias}`);
    const gnupg = gnupgPartner(pia);
    await importBytes(gnupg.run(['--export']));
    gnupg.remove();
    const listCertificateIds = (): string[] =>
      parts.models.certificates.listByAddress(pia).map(({ facts }) => `smime/${facts.sha256}`);

    await erase(pia);
    assert.deepEqual(listCertificateIds(), [withAlias]);
    assert.deepEqual(parts.models.partnerKeys.listByAddress(pia), []);
    const proof = await erasure.proof({ address: pia, position: null });
    assert.match(proof, /serve another address \(1\)[\s\S]*distrusted certificates and keys \(1\)/);
    assert.doesNotMatch(proof, /Deleted from the disk/, 'there was no secret');
    assert.deepEqual(await readErasureProof(proof.replace(pia, alias)), {
      problem: 'its text is not the one that was signed',
    });
    assert.deepEqual(await readErasureProof(proof.replaceAll('(1)', '(0)')), {
      problem: 'its signature is invalid',
    });

    await erase(alias);
    assert.deepEqual(listCertificateIds(), []);
    assert.deepEqual(await eventKindsWith(pia), []);
    const { trust, facts } = parts.models.certificates.get(distrusted.slice('smime/'.length))!;
    assert.equal(trust, 'distrusted');
    assert.equal(facts.der, '');
    assert.equal(await certificates.get(distrusted), null);
  });

  it('can remove a certificate for two addresses when nothing else is stored about them', async () => {
    const first = 'one@partner.example';
    const second = 'two@partner.example';
    await importPartnerCertificate(first, `,email:${second}`);
    await erase(first);
    assert.equal(parts.models.certificates.listByAddress(second).length, 1);
    await erase(second);
    assert.equal(parts.models.certificates.listByAddress(first).length, 0);
  });

  it('is refused while messages are undelivered, unless that is overridden', async () => {
    const wim = 'wim@partner.example';
    await importPartnerCertificate(wim);
    quarantined = [
      { sender: 'a@example.org', recipients: [wim] },
      { sender: `s${wim}`, recipients: [] },
    ];
    await assert.rejects(erase(wim), /still pending \(1\)/);
    await erase(wim, 'cli', true);
    quarantined = [];
    assert.match(await erasure.proof({ address: wim, position: null }), /are not deleted \(1 found\)/);
  });

  it('is completed after an interruption, including the data key of an imported key', async () => {
    const ida = 'ida@example.org';
    const gnupg = gnupgPartner(ida);
    await importBytes(gnupg.run(['--export-secret-keys']));
    gnupg.remove();
    const subject = parts.models.ownKeys.listByAddress(ida)[0]?.facts.secret?.subject ?? '';
    assert.match(subject, /^import\//);
    const listDataKeys = () => parts.ledger.vault.names(`data-key/${subject}`);
    const disconnected = Object.assign(new Error('gone'), { code: 'disconnected' });
    const failingService = erasureService({
      ...parts,
      keys: { ...parts.keys, eraseDataKey: () => Promise.reject(disconnected) },
    });
    const request = { address: ida, confirm: ida, despiteWaiting: false };
    await assert.rejects(failingService.erase(request, stage.asActor('anna', 'case 9')), {
      code: 'unavailable',
    });
    await assert.rejects(erasure.proof({ address: ida, position: null }), { code: 'unknown' });
    await resumeErasures({ ...parts, ...erasureRecordingPorts(parts) }, async () => true);
    assert.equal(
      (await listDataKeys()).length,
      1,
      'the key stays, because the erasure may still be running elsewhere',
    );

    stage.advance(61_000);
    await resumeErasures({ ...parts, ...erasureRecordingPorts(parts) }, async () => true);
    assert.deepEqual(await listDataKeys(), []);
    const proof = await erasure.proof({ address: ida, position: null });
    assert.match(proof, /operator\/anna[\s\S]*case 9[\s\S]*private keys: 1[\s\S]*may have copies elsewhere/);
  });

  it('keeps the name of another user with the same name, and keeps the address in the rules until they are edited', async () => {
    const nina = 'nina@example.org';
    const namesake = 'janina@example.org';
    for (const address of [nina, namesake])
      await usersService(parts).enroll(
        { address, name: 'Nina Berg' },
        stage.asActor('cli', 'Nina Berg has joined'),
      );
    await publishRuleFor(nina);
    await erase(nina);
    assert.match(
      await erasure.proof({ address: nina, position: null }),
      /rules or a draft[\s\S]*the same name/,
    );
    assert.deepEqual(await eventKindsWith(`"${nina}`), ['RuleBookPublished']);
    assert.deepEqual(await eventKindsWith('Nina Berg'), ['PersonEnrolled']);
    assert.equal(parts.models.users.findEnrolled(namesake)?.name, 'Nina Berg');

    await publishRuleFor(namesake);
    await erase(nina);
    assert.deepEqual(await eventKindsWith(`"${nina}`), []);
    assert.equal(parts.models.users.mayHaveSeat(nina), false);
    await assert.rejects(erase(nina), /no erasable data/);
  });

  it('reports a rule that has the address as a regular expression, and removes it from earlier rules', async () => {
    const address = 'anna.smith@example.org';
    await publishRuleFor(String.raw`/^anna\.smith@example\.org$/`);
    await usersService(parts).enroll({ address, name: '' }, stage.asActor('cli'));
    assert.ok((await readRemains(address)).includes('rules'));
    await erase(address);
    assert.match(await erasure.proof({ address, position: null }), /rules or a draft/);
    assert.deepEqual(await eventKindsWith('smith'), ['RuleBookPublished']);
    await publishRuleFor('bob@example.org');
    await erase(address);
    assert.deepEqual(await eventKindsWith('smith'), []);
  });

  it('completes one that an earlier version made, whose statement still verifies', async () => {
    const address = 'eva@partner.example';
    const events = [
      { type: 'ErasureBegun', address, goes: {}, remains: [], at: 1 },
      { type: 'AddressErased', address, statement: [], at: 1 },
    ] as const;
    const drafts = events.map((event) =>
      toNewEvent(erasureDecider, erasureStream(address), event, stage.asActor('cli'), 0),
    );
    await parts.ledger.append(drafts, 'any');
    await awaitReadModels(parts);
    const earlierProof = await readErasureProof(await erasure.proof({ address, position: null }));
    assert.ok('event' in earlierProof);
    await erase(address);
    assert.deepEqual(await eventKindsWith(address), []);
    const [redactedEvent] = await parts.ledger.read(earlierProof.event.position, 1);
    assert.equal(toBase64Url(redactedEvent!.hash), toBase64Url(earlierProof.event.hash));
    assert.equal(toBase64Url(redactedEvent!.signature), toBase64Url(earlierProof.event.signature));
  });

  it('is completed from the pseudonym if it is interrupted after the redaction', async () => {
    const address = 'uma@partner.example';
    await importPartnerCertificate(address);
    const failingService = erasureService({
      ...parts,
      eraseLocally: () => Promise.reject(new Error('disk full')),
    });
    await assert.rejects(
      failingService.erase({ address, confirm: address, despiteWaiting: false }, stage.asActor('cli')),
    );
    await assert.rejects(erasure.proof({ address, position: null }), { code: 'unknown' });
    stage.advance(61_000);
    await resumeErasures({ ...parts, ...erasureRecordingPorts(parts) }, async () => true);
    assert.match(
      await erasure.proof({ address, position: null }),
      /Address: uma@[\s\S]*other certificates: 1/,
    );
  });

  it('keeps the history of settings that only resemble the name, and a setting of another site', async () => {
    const address = 'relay@example.org';
    await usersService(parts).enroll({ address, name: 'Outside Relay' }, stage.asActor('cli'));
    await setSharedSetting('cluster', 'send.routes', 'mx.outside-relay.example');
    await setSharedSetting('cluster', 'send.routes', '');
    await erase(address);
    assert.equal((await eventKindsWith('mx.outside-relay.example')).length, 2);
    assert.match(findErasedPlaceholder(parts.models, address)!, /^erased-/);

    await usersService(parts).enroll({ address, name: '' }, stage.asActor('cli'));
    await setSharedSetting('site:north', 'protect.postmaster', address);
    await erase(address);
    assert.deepEqual(await eventKindsWith(address), ['SharedSettingsChanged']);
    assert.match(await erasure.proof({ address, position: null }), /not changed: shared-settings/);
  });

  it('removes an address from the recorded edits of sealgate.yaml', async () => {
    const address = 'petra.post@example.org';
    await usersService(parts).enroll({ address, name: '' }, stage.asActor('cli'));
    const entries = [{ name: 'receive.postmaster', before: address, after: '' }];
    const stream = settingsFileStream(parts.settings.node);
    await perform(
      parts,
      settingsDecider,
      stream,
      { type: 'ChangeSettings', entries },
      stage.asActor('host/gw'),
    );
    assert.ok((await eventKindsWith(address)).includes('SettingsChanged'));
    await erase(address);
    assert.deepEqual(await eventKindsWith(address), []);
  });

  it('reports a mention that was written into sealgate.yaml by hand, but no host that resembles the name', async () => {
    const address = 'hanna@example.org';
    const file = join(parts.settings.data, 'hand-edited.yaml');
    const service = erasureService({ ...parts, settings: { ...parts.settings, file } });
    const listSettings = async () =>
      (await service.preview({ address })).remains.find(({ kind }) => kind === 'settings')?.names;
    await usersService(parts).enroll({ address, name: 'Hanna Holm' }, stage.asActor('cli'));
    writeFileSync(file, 'hostname: hanna.holm.example\n');
    assert.equal(await listSettings(), undefined);

    writeFileSync(file, `protect:\n  postmaster: ${address}\n`);
    assert.deepEqual(await listSettings(), [`settings/${parts.settings.node}`]);
    await service.erase({ address, confirm: address, despiteWaiting: false }, stage.asActor('cli'));
    assert.match(await service.proof({ address, position: null }), /not changed: settings\//);
  });

  it("keeps a subaddress that has its own list entry, and a department's name", async () => {
    const address = 'hr@example.org';
    const lab = 'hr+lab@example.org';
    await usersService(parts).enroll({ address, name: 'Human Resources' }, stage.asActor('cli'));
    await importList('staff', `mail,department\n${lab},Human Resources\n`);
    assert.ok((await readRemains(address)).includes('namesake'));
    await erase(address);
    assert.deepEqual(parts.models.directory.getUserFacts([lab]).attributes, {
      department: ['Human Resources'],
    });
  });

  it('reports that it must be repeated if the address was enrolled again while it was interrupted', async () => {
    const address = 'vera@example.org';
    const enroll = () => usersService(parts).enroll({ address, name: '' }, stage.asActor('cli'));
    await enroll();
    // One event more than a single atomic redaction holds.
    for (let n = 0; n < 101; n++)
      await setSharedSetting('cluster', 'protect.postmaster', n % 2 ? address : '');
    const redact: typeof parts.ledger.redact = (changes, meta) =>
      changes.some(({ stream }) => stream.startsWith('erasure/'))
        ? Promise.reject(new Error('crash'))
        : parts.ledger.redact(changes, meta);
    const failingService = erasureService({ ...parts, ledger: { ...parts.ledger, redact } });
    await assert.rejects(
      failingService.erase({ address, confirm: address, despiteWaiting: false }, stage.asActor('cli')),
    );
    await enroll();
    await erase(address);
    assert.match(
      await erasure.proof({ address, position: null }),
      /was interrupted. Erase the address again/,
    );
    await erase(address);
    assert.deepEqual(await eventKindsWith(address), []);
  });

  it('previews the names, and is not undone by importing seats from an old file', async () => {
    const address = 'gus@example.org';
    const bytes = Buffer.from(`mail,name\n${address},Dr. Gus Maas`);
    const file = { bytes, encoding: null, columns: [], list: '', isPartial: false, confirmed: true };
    const importSeat = async () =>
      (
        await directoryService(parts as never).import(
          { ...file, seats: true, forRules: false },
          stage.asActor('cli'),
        )
      ).rows[0]!;
    assert.equal((await importSeat()).seat, 'added');
    let output = '';
    const print = (_: unknown, ...lines: unknown[]): void => {
      output = lines.flat(Number.POSITIVE_INFINITY).join('\n');
    };
    const api = { erasure: { preview: { query: erasure.preview } } };
    await commands['users erase']!.run!({ api, print } as never, { address } as never);
    assert.match(output, /Names that will be removed:\W+Dr Gus Maas\W+Gus Maas/);

    await erase(address);
    const { seat, note } = await importSeat();
    assert.equal(seat, 'refused');
    assert.deepEqual(await eventKindsWith(address), []);
    assert.match(note, /was erased/);
    await usersService(parts).enroll({ address, name: 'Gus Maas' }, stage.asActor('cli'));
    assert.equal((await importSeat()).seat, 'present');
  });

  it('needs four-eyes approval if that is required', async () => {
    const zoe = 'zoe@partner.example';
    await importPartnerCertificate(zoe);
    for (const id of ['anna', 'ben']) await stage.addOperator(id, 'user-operator');
    await stage.addOperator('root', 'administrator');
    const approvals = createApprovalsService(parts, ACCESS_RULES);
    const permittedActions = ['erase-person'] as const;
    await approvals.setPolicy({ acts: permittedActions }, stage.asActor('anna'));
    await assert.rejects(erase(zoe, 'anna'), { code: 'needs-consent' });
    assert.equal(parts.models.certificates.listByAddress(zoe).length, 1);
    const id = parts.models.approvals.listOpen(parts.nowMs())[0]!.details.approvalId;
    await approvals.decide({ id, decision: 'approve', permittedActions }, stage.asActor('ben'));
    await erase(zoe, 'anna');
    assert.deepEqual(parts.models.certificates.listByAddress(zoe), []);
    assert.deepEqual(await eventKindsWith(zoe), []);
  });

  it('is approved with the names that it removes, and ends the open requests that it changes', async () => {
    const address = 'yara@example.org';
    const approvals = createApprovalsService(parts, ACCESS_RULES);
    const listOpenRequests = () =>
      parts.models.approvals.listOpen(parts.nowMs()).map(({ details }) => details);
    const approve = (id: string) =>
      approvals.decide({ id, decision: 'approve', permittedActions: ['erase-person'] }, stage.asActor('ben'));
    await importList('first', `mail,department\n${address},HR\n`);
    await assert.rejects(erase(address, 'anna'), { code: 'needs-consent' });
    await approve(listOpenRequests()[0]!.approvalId);
    await usersService(parts).enroll({ address, name: 'Dr. Yara Vos' }, stage.asActor('cli'));
    await assert.rejects(erase(address, 'anna'), { code: 'needs-consent' });
    assert.deepEqual(listOpenRequests()[1]!.about, { address, names: 'Dr Yara Vos; Yara Vos' });
    await approve(listOpenRequests()[1]!.approvalId);
    const other = { kind: 'erase-person', about: { change: 'as Yara Vos asked' } } as const;
    const numbers = {
      ...other,
      about: { change: `numbers: ${address} …4711\nnumbers: kim@example.org …0815` },
    };
    await assert.rejects(requestApproval(parts, numbers, stage.asActor('anna')), { code: 'needs-consent' });
    await assert.rejects(requestApproval(parts, other, stage.asActor('anna')), { code: 'needs-consent' });
    await erase(address, 'anna');
    assert.deepEqual(listOpenRequests(), []);
    assert.deepEqual(await eventKindsWith('Yara'), []);
    assert.deepEqual(await eventKindsWith('…4711'), []);
    assert.equal((await eventKindsWith('…0815')).length, 1);
  });

  it('changes nothing if a stream is too long to be renamed', async () => {
    const address = 'lena@example.org';
    await usersService(parts).enroll({ address, name: '' }, stage.asActor('cli'));
    // Few large events are quicker to write than many small ones.
    const padding = ' '.repeat(1_000_000);
    const event = { type: 'PersonChanged', name: '', language: 'en', padding, at: parts.nowMs() } as const;
    for (let n = 0; n < 34; n++) {
      const draft = toNewEvent(userDecider, userStream(address), event, stage.asActor('cli'), 0);
      await parts.ledger.append([draft], 'any');
    }
    const { position } = await parts.ledger.head();
    for (const attempt of [() => erasure.preview({ address }), () => erase(address)])
      await assert.rejects(attempt, {
        code: 'not-allowed',
        message: /\(person\) has 35 events.*Nothing was erased/,
      });
    assert.equal((await parts.ledger.head()).position, position);
  });
});
