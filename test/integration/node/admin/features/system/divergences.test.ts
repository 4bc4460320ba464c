/**
 * The merge of diverged events, with two real logs and `keys` processes that began as copies of each other.
 * test/cluster/diverged-keys.test.ts has the story with real gateways.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { createMessage, decrypt, decryptKey, encrypt, readKey, readMessage, readPrivateKey } from 'openpgp';
import { approvalDecider, approvalStream } from '#domain/admin/approvals/approval.ts';
import {
  APPROVAL_POLICY_STREAM,
  type ApprovalPolicy,
  approvalPolicyDecider,
} from '#domain/admin/approvals/approval-policy.ts';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import { domainQueueStream, messageActionsDecider, messageStream } from '#domain/mail/message-actions.ts';
import { currentPassword, pdfPairStream, replyPasswords } from '#domain/partners/pdf/pdf-pair.ts';
import { pdfPolicySetting } from '#domain/partners/pdf/pdf-policy.ts';
import { currentAccount } from '#domain/partners/webmail/address-accounts.ts';
import { webmailAccountStream } from '#domain/partners/webmail/webmail-account.ts';
import { revokedEntries } from '#domain/pki/certificates/certificate-authority.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { createOperatorsService } from '#node/admin/features/access/operators/operators-service.ts';
import { createLocalQueue } from '#node/admin/features/mail/queue/local-queue.ts';
import { watchOfflineConflicts } from '#node/admin/features/mail/queue/offline-conflicts.ts';
import { toOwnKeyRow } from '#node/admin/features/pki/certificates/certificate-rows.ts';
import { revokeOpenPgp } from '#node/admin/features/pki/certificates/revoke-openpgp.ts';
import { divergencesService } from '#node/admin/features/system/divergences/divergences-service.ts';
import { createDivergenceCleaner } from '#node/admin/features/system/divergences/local-divergences.ts';
import { executeErasure } from '#node/admin/features/users/erasure/execute-erasure.ts';
import { awaitReadModels, perform } from '#node/admin/server/api/service-deps.ts';
import {
  listDivergedLogs,
  preserveDivergence,
} from '#node/cluster/membership/generation/preserve-divergence.ts';
import { openLocalLog } from '#node/cluster/membership/member/member-log.ts';
import { ensurePassword, readPair } from '#node/partners/pdf-passwords/pair-passwords.ts';
import { openAccount, resetPassword } from '#node/partners/webmail-accounts/new-password.ts';
import { selectCurrentSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { provisionOpenPgpKey, renewOpenPgpKey } from '#node/pki/ca/openpgp-keys.ts';
import { findIssuingCa, readCa, readIssuingCas } from '#node/pki/ca/own-ca.ts';
import { replaceRoot } from '#node/pki/ca/replace-root.ts';
import { findEncryptionCertificate } from '#node/pki/keyring/encryption-keys.ts';
import { findOpenPgpSigners } from '#node/pki/keyring/openpgp-signers.ts';
import { listDecryptionCertificates, listDecryptionOpenPgpKeys } from '#node/pki/keyring/own-keys.ts';
import { createPdfKeysClient } from '#node/pki/keys/client.ts';
import { toNewEvent } from '#node/storage/ledger/execute.ts';
import { loadIdentity } from '#node/storage/ledger/log/identity.ts';
import {
  buildQuarantineId,
  isBeingReleased,
  quarantineFilePath,
  writeSidecar,
} from '#node/storage/spool/quarantine-folder.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';
import { SETTINGS } from '#test/support/node/pki/ca/scratch-gateway.ts';

const SENDER = 'alice@example.org';
const POLICY = pdfPolicySetting.initialState;
const FORMER_FOLDER = 'before-join-2027-01-01T00-00-00-000Z';
const user = (name: string): string => `${name}@example.org`;
const client = (name: string): string => `${name}@clients.example`;

type Side = ReturnType<typeof toSide>;
let old: Side;
let current: Side;
let service: ReturnType<typeof divergencesService>;
let id: string;
let firstDivergedPosition: bigint;
/** The fingerprints, passwords and spool IDs that the setup has created, by name. */
const created: Record<string, string> = {};

function toSide(gateway: RealParts) {
  const deps = {
    ...gateway.parts,
    queryGateways: async () => [],
    eraseLocally: async () => {},
    cluster: { view: async () => ({ mode: 'single' }) },
    gateways: { queryAll: async () => [] },
  } as unknown as Parameters<typeof divergencesService>[0];
  const { ledger, models, ca } = gateway.parts;
  const pdfKeys = createPdfKeysClient(deps.layout);
  const asActor = () => gateway.asActor('cli');
  const userDetails = (address: string) => ({ address, name: '', language: 'en' }) as const;
  return {
    gateway,
    deps,
    models,
    pdfKeys,
    asActor,
    /** Returns the fingerprint of the encryption certificate. */
    async createSmimeKeys(address: string): Promise<string> {
      await ca.enrol(userDetails(address), asActor());
      await awaitReadModels(deps);
      return models.users.findEnrolled(address)!.smime!.encryption.certificate;
    },
    async createOpenPgpKey(address: string): Promise<string> {
      await provisionOpenPgpKey(deps, userDetails(address), asActor());
      await awaitReadModels(deps);
      return models.users.findEnrolled(address)!.openPgp!.fingerprint;
    },
    async createPdfPassword(recipient: string): Promise<string> {
      const { stream, password } = await ensurePassword(
        deps,
        POLICY,
        { sender: SENDER, recipient },
        's',
        asActor(),
      );
      return pdfKeys.pdfPassword({ stream, version: password.version });
    },
    async openWebmailAccount(address: string): Promise<string> {
      const message = { spoolId: 's', sender: SENDER, invitedUntil: null };
      await openAccount(deps, { address, suffix: '' }, { ...POLICY, isShort: true }, message, asActor());
      return pdfKeys.webmailPassword({ stream: webmailAccountStream(address), version: 1 });
    },
    erase: (address: string) => executeErasure(deps, address, [], asActor()),
    logText: async () =>
      (await ledger.read(1n, 10_000))
        .map(({ stream, payload }) => `${stream} ${Buffer.from(payload)}`)
        .join('\n'),
    stop: () => Promise.resolve(pdfKeys.close()).then(gateway.stop),
  };
}

/** Leaves the old log and its record as release 0.3.0 did after a rejoin. */
async function rejoin(): Promise<void> {
  const { layout, ledger, nowMs } = current.deps;
  for (const name of ['ledger', 'keys'] as const)
    cpSync(old.deps.layout[name], join(layout.root, FORMER_FOLDER, name), { recursive: true });
  const { node } = await old.deps.ledger.identity();
  const events = Number((await old.deps.ledger.head()).position - firstDivergedPosition) + 1;
  const found = {
    type: 'DivergenceFound',
    node,
    generation: 1,
    from: String(firstDivergedPosition),
    events,
    at: nowMs(),
  } as const;
  const meta = current.gateway.asActor('cli', `kept in /moved/since/${FORMER_FOLDER}/ledger`);
  await ledger.append([toNewEvent(clusterDecider, CLUSTER_STREAM, found, meta, 0)], 'any');
  const log = {
    async *read(position: bigint) {
      yield* await ledger.read(position, 1);
    },
  };
  const openOld = (folder: string) => openLocalLog(folder, loadIdentity(layout.ledger, ''));
  const [diverged] = await listDivergedLogs(ledger, layout);
  await preserveDivergence({ ledger, log, openOld, nowMs }, layout, diverged!);
  id = diverged!.id;
  await awaitReadModels(current.deps);
}

const OTTO = client('otto');
const getHoldId = (name: string): string => buildQuarantineId(created[name]!, [OTTO]);

/** The old side acts on a message that the current side has in its quarantine, unless it has delivered it. */
async function actOnMessage(name: string, types: readonly string[], sender = SENDER): Promise<void> {
  const spoolId = newSpoolId('voter', 1, Date.now());
  created[name] = spoolId;
  const holdId = getHoldId(name);
  for (const type of types) {
    const action = { type, part: holdId, sender, recipients: [OTTO], pastRule: null, at: 1 };
    await perform(
      old.deps,
      messageActionsDecider,
      messageStream(spoolId),
      { type: 'RecordAction', action },
      old.asActor(),
    );
  }
  if (name === 'delivered') return;
  const { layout } = current.deps;
  mkdirSync(layout.spoolQuarantine, { recursive: true });
  writeFileSync(quarantineFilePath(layout, holdId), '');
  const details = {
    sender: SENDER,
    recipients: [OTTO],
    sizeBytes: 0,
    reason: 'review',
    rule: 'review',
    heldAtMs: 1,
  };
  writeSidecar(layout, { v: 1, holdId, spoolId, ...details });
}

async function actOnDomain(domain: string, acts: readonly string[]): Promise<void> {
  for (const act of acts) {
    const action = { type: 'DomainQueueActed', act, domain, mails: 1, at: 1 };
    await perform(
      old.deps,
      messageActionsDecider,
      domainQueueStream(domain),
      { type: 'RecordAction', action },
      old.asActor(),
    );
  }
}

const readPreserved = (): string => readFileSync(join(current.deps.layout.diverged, `${id}.json`), 'utf8');
const merge = () => service.merge({ id }, current.asActor());
const getCount = (counts: readonly { kind: string; count: number }[], kind: string): number =>
  counts.find((entry) => entry.kind === kind)?.count ?? 0;

async function assertDecryptsOpenPgp(address: string, keyId: string): Promise<void> {
  const publicKey = Buffer.from(old.models.ownKeys.get(keyId)!.facts.publicKey, 'base64url');
  const encrypted = await encrypt({
    message: await createMessage({ text: 'hello' }),
    encryptionKeys: await readKey({ binaryKey: publicKey }),
    format: 'binary',
  });
  assert.ok(listDecryptionOpenPgpKeys(current.models, address).some((key) => key.keyId === keyId));
  const ownKey = current.models.ownKeys.get(keyId)!;
  const row = await toOwnKeyRow(ownKey, { nowMs: Date.now() } as never);
  assert.equal(row.isRetired, row.revoked ? undefined : true);
  const exported = await current.deps.keys.exportOpenPgp({ keyId, publicKey, passphrase: 'passphrase' });
  const privateKey = await decryptKey({
    privateKey: await readPrivateKey({ binaryKey: exported }),
    passphrase: 'passphrase',
  });
  const { data } = await decrypt({
    message: await readMessage({ binaryMessage: encrypted }),
    decryptionKeys: privateKey,
  });
  assert.equal(data, 'hello');
}

before(async () => {
  old = toSide(await realParts());
  await old.gateway.addOperator('root', 'administrator');
  await old.gateway.addOperator('leaver', 'auditor');
  for (const name of ['revoked-there', 'revoked-here']) created[name] = await old.createSmimeKeys(user(name));
  for (const name of ['renewed', 'compromised']) created[name] = await old.createOpenPgpKey(user(name));
  await old.createPdfPassword(client('erased-there'));
  await old.openWebmailAccount(client('reset'));
  current = toSide(await realParts(null, old.deps.layout));
  service = divergencesService(current.deps);
  firstDivergedPosition = (await old.deps.ledger.head()).position + 1n;

  // The old side also replaces the cluster key, as after removing the standby.
  const { keys, ledger } = old.deps;
  const holders = [{ node: (await ledger.identity()).node, nodeKey: await keys.nodeKey({}) }];
  await keys.rotateClusterKey({ replacement: 'after-1', keyVersion: 1, holders });
  await old.deps.ca.revoke(created['revoked-there']!, 'keyCompromise', old.asActor());
  created.replacement = await old.createSmimeKeys(user('revoked-there'));
  await revokeOpenPgp(old.deps, created.compromised!, 'keyCompromise', old.asActor());
  await renewOpenPgpKey(
    old.deps,
    [old.models.users.findEnrolled(user('renewed'))!.openPgp!.keyId],
    old.asActor(),
  );
  await old.deps.ca.revoke(created['revoked-here']!, 'superseded', old.asActor());
  created.successor = await old.createSmimeKeys(user('revoked-here'));
  for (const name of ['both', 'erased-here']) created[name] = await old.createSmimeKeys(user(name));
  await old.gateway.parts.ca.createIssuingCa('people', old.asActor());
  created.domain = await old.createSmimeKeys(domainKeysAddress('example.org'));
  created.openPgp = await old.createOpenPgpKey(user('new'));
  for (const name of ['only-there', 'both', 'erased-later'])
    created[`pdf ${name}`] = await old.createPdfPassword(client(name));
  for (const name of ['only-there', 'both'])
    created[`webmail ${name}`] = await old.openWebmailAccount(client(name));
  const reset = { by: 'operator', spoolId: '', sender: '', reopen: false } as const;
  await resetPassword(old.deps, client('reset'), { ...POLICY, isShort: true }, reset, old.asActor());
  await old.createPdfPassword(client('unknown-here'));
  for (const name of ['erased-there', 'unknown-here']) await old.erase(client(name));
  await old.gateway.addOperator('intruder', 'administrator');
  await createOperatorsService(old.deps).setEnabled({ id: 'leaver', enabled: false }, old.asActor());

  created.currentBoth = await current.createSmimeKeys(user('both'));
  await current.deps.ca.revoke(created['revoked-here']!, 'keyCompromise', current.asActor());
  await current.createOpenPgpKey(user('erased-here'));
  await current.erase(user('erased-here'));
  created.currentPdf = await current.createPdfPassword(client('both'));
  await current.openWebmailAccount(client('both'));
  for (const name of ['deleted', 'delivered']) await actOnMessage(name, ['HeldMailDropped']);
  await actOnMessage('erased sender', ['HeldMailDropped'], user('erased-here'));
  await actOnMessage('bounced', ['HeldMailReturned']);
  await actOnMessage('released', ['HeldMailReturned', 'HeldMailReleased']);
  await actOnMessage('on hold', ['QueuedMailStopped'], user('erased-here'));
  await actOnMessage('resumed', ['QueuedMailStopped', 'QueuedMailRetried']);
  await actOnDomain('deleted.example', ['remove', 'resume']);
  await actOnDomain('resumed.example', ['stop', 'resume', 'retry']);
  await rejoin();
});
after(async () => {
  await old?.stop();
  await current?.stop();
});

describe('diverged events', () => {
  it('replace the old log, and are listed without the addresses that either side erased', async () => {
    assert.equal(existsSync(join(current.deps.layout.root, FORMER_FOLDER, 'ledger', 'log')), false);
    const { rows, total } = await service.events({ id, search: '', page: 0, pageRows: 1000 });
    assert.equal(total, (await service.list())[0]!.events);
    assert.equal(rows.find(({ kind }) => kind === 'OperatorAdded')?.state, 'not-merged');
    assert.equal(
      rows.find(({ kind, name }) => kind === 'KeyGenerated' && name === user('new'))?.state,
      'pending',
    );
    assert.doesNotMatch(readPreserved(), /erased-here|erased-there|unknown-here/);
    const certificate = old.models.certificates.get(created['erased-here']!)!.facts.der;
    assert.ok(!readPreserved().includes(certificate));
  });

  it('no longer contain an address once it is erased', async () => {
    assert.match(readPreserved(), /erased-later/);
    await current.erase(client('erased-later'));
    createDivergenceCleaner(current.deps)();
    assert.doesNotMatch(readPreserved(), /erased-later/);
  });

  it('cannot be dismissed by accident before the merge', async () => {
    await assert.rejects(
      service.dismiss({ id, force: false }, current.asActor()),
      /could never be decrypted/,
    );
  });
});

async function requireApprovals(acts: ApprovalPolicy): Promise<void> {
  const command = { type: 'SetApprovalPolicy', acts, approverCount: 2 } as const;
  await perform(current.deps, approvalPolicyDecider, APPROVAL_POLICY_STREAM, command, current.asActor());
}

const listRequests = () => current.models.approvals.listOpen(current.deps.nowMs());

describe('the merge', () => {
  it('needs every approval that its changes would need', async () => {
    await requireApprovals(['all']);
    const request = () => service.merge({ id }, current.gateway.asActor('root'));
    await assert.rejects(request(), { code: 'needs-consent' });
    const [last, ...others] = listRequests().map(({ details }) => details);
    assert.deepEqual([last!, ...others].map(({ act }) => act).sort(), [
      'access-external-account',
      'change-keys',
      'change-trust',
      'erase-person',
      'recover-cluster',
    ]);
    for (const { approvalId, act } of others) {
      const approve = { type: 'Approve', by: 'operator/second', permittedActions: [act] } as const;
      await perform(current.deps, approvalDecider, approvalStream(approvalId), approve, current.asActor());
    }
    const head = (await current.deps.ledger.head()).position;
    await assert.rejects(request(), { code: 'needs-consent' });
    assert.equal((await current.deps.ledger.head()).position, head);
    await requireApprovals(others.map(({ act }) => act) as ApprovalPolicy);
  });

  it('reports the secrets that it cannot decrypt, and merges them when it is repeated with the old keys', async () => {
    const keys = join(current.deps.layout.root, FORMER_FOLDER, 'keys');
    renameSync(keys, `${keys}.away`);
    const failed = await service.merge({ id }, current.gateway.asActor('root'));
    assert.equal(listRequests().length, 1, 'the approvals were used');
    await requireApprovals([]);
    assert.ok(getCount(failed.pending, 'private-key') > 0);
    assert.ok(failed.problems.length > 0);
    assert.equal(getCount(failed.merged, 'private-key'), 0);
    assert.equal(getCount(failed.merged, 'erasure'), 2);
    renameSync(`${keys}.away`, keys);
    const { pending, conflicts, problems } = await merge();
    assert.deepEqual(
      { pending, conflicts, problems },
      { pending: [], conflicts: [{ kind: 'webmail-account', count: 1 }], problems: [] },
    );
    const head = (await current.deps.ledger.head()).position;
    assert.deepEqual((await merge()).merged, []);
    assert.deepEqual(
      (await current.deps.ledger.read(head + 1n, 100)).map(({ kind }) => kind),
      ['DivergenceMerged'],
    );
  });

  it('removes the messages that were deleted or bounced on the old side, and reports the delivered ones', async () => {
    const decided = { recipients: [{ recipient: OTTO, copies: [{ queueId: 'q', deliverTo: OTTO }] }] };
    const sent = [{ event: 'delivered', queueId: 'q', recipients: [OTTO] }];
    const mails = [{ spoolId: created.delivered, parts: { decided, sent } }];
    const traces = { handleQuery: async () => ({ sources: [{ of: null, mails }] }) };
    const queue = createLocalQueue({ ...current.deps, quarantine: {}, journal: { write() {} }, traces });
    const conflictWatcher = watchOfflineConflicts({ ...current.deps, queue, traces });
    await conflictWatcher.job.run(new AbortController().signal);
    const waiting = queue.listQuarantined().map(({ holdId }) => holdId);
    const isWaiting = (name: string): boolean => waiting.includes(getHoldId(name));
    assert.equal(isWaiting('deleted'), false);
    assert.equal(isWaiting('erased sender'), false);
    assert.equal(isWaiting('released'), true);
    assert.equal(isBeingReleased(current.deps.layout, getHoldId('bounced')), true);
    assert.equal(isBeingReleased(current.deps.layout, getHoldId('released')), false);
    assert.deepEqual(
      conflictWatcher.alerts().map(({ code, facts }) => ({ code, gateway: facts.gateway, ids: facts.ids })),
      [{ code: 'removed-but-delivered', gateway: id, ids: created.delivered }],
    );
  });

  it('adopts the holds that still applied on the old side, and its deletions for a domain', () => {
    const { models, nowMs } = current.deps;
    assert.deepEqual(
      models.offlineMerges.listRecent(nowMs()).flatMap(({ holdChanges }) => holdChanges),
      [
        { effect: 'hold', part: getHoldId('on hold') },
        { effect: 'remove', domain: 'deleted.example', at: 1 },
      ],
    );
  });

  it('lets S/MIME keys decrypt, and never sign', async () => {
    const { models, keys, nowMs } = current.deps;
    const certificates = listDecryptionCertificates(models, user('both'));
    for (const name of ['both', 'currentBoth', 'domain']) {
      const { keyId } = models.certificates.get(created[name]!)!.facts;
      assert.ok(
        certificates.some((certificate) => certificate.keyId === keyId),
        name,
      );
      await keys.exportPkcs12({
        keys: [{ keyId, certificates: [], friendlyName: '' }],
        caCertificates: [],
        password: 'p',
      });
    }
    assert.equal(
      selectCurrentSmimeKeys(models, user('both'), nowMs(), 0)?.encryption.certificate,
      created.currentBoth,
    );
    assert.equal(selectCurrentSmimeKeys(models, domainKeysAddress('example.org'), nowMs(), 0), null);
  });

  it('lets OpenPGP keys decrypt, also with a renewed subkey, and keeps them revocable', async () => {
    const renewedHere = current.models.users.findEnrolled(user('renewed'))!.openPgp!.keyId;
    for (const address of [user('new'), user('renewed')])
      await assertDecryptsOpenPgp(address, old.models.users.findEnrolled(address)!.openPgp!.keyId);
    assert.equal(current.models.users.findEnrolled(user('new')), null);
    assert.equal(current.models.ownKeys.findByFingerprint(created.renewed!)?.facts.keyId, renewedHere);
    await revokeOpenPgp(current.deps, created.openPgp!, 'unspecified', current.asActor());
    assert.equal(current.models.ownKeys.findByFingerprint(created.openPgp!)?.status, 'revoked');
  });

  it('lets no new mail be encrypted to a merged certificate, and trusts no signature of a merged key', async () => {
    const { models, nowMs } = current.deps;
    const validator = { canEncrypt: async () => true, isRevoked: async () => false };
    const { found } = await findEncryptionCertificate(models, user('revoked-there'), validator, nowMs());
    assert.equal(found, null);
    assert.equal(models.certificates.get(created.both!)?.trust, 'distrusted');
    assert.deepEqual(findOpenPgpSigners(models, { addresses: [user('new')] }).keys, []);
    assert.equal(findOpenPgpSigners(models, { addresses: [user('renewed')] }).keys.length, 1);
  });

  it('sends nothing new to a webmail account whose password it reset', () => {
    const accounts = current.models.webmail.listAccounts(client('reset'));
    assert.equal(accounts[0]?.password, 2);
    assert.equal(currentAccount(accounts).status, 'absent');
  });

  it('keeps certificates revocable, also those of a CA that only the old side had', async () => {
    const { authorityId, facts } = current.models.certificates.get(created.domain!)!;
    await current.deps.ca.revoke(created.domain!, 'unspecified', current.asActor());
    const { state } = (await readCa(current.deps, authorityId))!;
    assert.ok(revokedEntries(state.revoked).some(({ serial }) => serial === facts.serial));
    assert.equal(state.crlIsDue, false);
    assert.ok((await readIssuingCas(current.deps)).state.known.includes(authorityId));
    assert.notEqual((await findIssuingCa(current.deps, 'people'))?.facts.authorityId, authorityId);
  });

  it('applies the revocations of both sides', () => {
    const { certificates, ownKeys, operators } = current.models;
    const getStatus = (name: string) => certificates.get(created[name]!)?.status;
    assert.equal(getStatus('revoked-there'), 'revoked');
    assert.equal(getStatus('replacement'), 'known');
    assert.equal(getStatus('successor'), 'revoked');
    assert.equal(ownKeys.findByFingerprint(created.compromised!)?.status, 'revoked');
    assert.equal(operators.get('leaver')?.status, 'disabled');
    assert.equal(operators.get('intruder'), null);
  });

  it('applies the erasures of both sides', async () => {
    assert.doesNotMatch(await current.logText(), /erased-here|erased-there|erased-later|unknown-here/);
    assert.doesNotMatch((await current.deps.ledger.vault.names('')).join(), /erased-/);
    for (const name of ['erased-there', 'unknown-here'])
      assert.equal(current.models.erasures.findLatest(client(name))?.inProgress, null);
    assert.equal(current.models.certificates.get(created['erased-here']!)?.status, 'revoked');
  });

  it('lets PDF passwords open their own PDFs only', async () => {
    const readPasswords = async (recipient: string, passwords: readonly { version: number }[]) =>
      Promise.all(
        passwords.map(({ version }) =>
          current.pdfKeys.pdfPassword({ stream: pdfPairStream(SENDER, recipient), version }),
        ),
      );
    const oldSideOnly = await readPair(current.deps.ledger, {
      sender: SENDER,
      recipient: client('only-there'),
    });
    assert.deepEqual(
      await readPasswords(client('only-there'), replyPasswords(oldSideOnly, oldSideOnly.passwords[0]!.since)),
      [created['pdf only-there']],
    );
    assert.equal(currentPassword(oldSideOnly, current.deps.nowMs()), null);
    const bothSides = await readPair(current.deps.ledger, { sender: SENDER, recipient: client('both') });
    assert.deepEqual(await readPasswords(client('both'), bothSides.passwords), [
      created['pdf both'],
      created.currentPdf,
    ]);
    assert.equal(await current.createPdfPassword(client('both')), created.currentPdf);
  });

  it('keeps a webmail account readable, and sends it nothing new', async () => {
    const address = client('only-there');
    const password = await current.pdfKeys.webmailPassword({
      stream: webmailAccountStream(address),
      version: 1,
    });
    assert.equal(password, created['webmail only-there']);
    const accounts = current.models.webmail.listAccounts(address);
    assert.equal(accounts[0]?.status, 'open');
    assert.equal(currentAccount(accounts).status, 'absent');
  });
});

it('lists a divergence whose file is damaged, and asks before dismissing it', async () => {
  const file = join(current.deps.layout.diverged, `${id}.json`);
  const intact = readPreserved();
  writeFileSync(file, intact.slice(0, 100));
  assert.equal((await service.list())[0]?.contents, null);
  await assert.rejects(service.dismiss({ id, force: false }, current.asActor()), /confirm the loss/);
  writeFileSync(file, intact);
});

it('deletes the events once an operator has confirmed the loss of a conflicting account', async () => {
  await assert.rejects(service.dismiss({ id, force: false }, current.asActor()), /lost for good/);
  await service.dismiss({ id, force: true }, current.asActor());
  createDivergenceCleaner(current.deps)();
  assert.throws(readPreserved, { code: 'ENOENT' });
  assert.deepEqual(await service.list(), []);
});

it('does not revoke a CA that the cluster still uses, until it has a successor', async () => {
  await Promise.all([old.stop(), current.stop()]);
  old = toSide(await realParts());
  await old.deps.ca.ensure(old.asActor());
  current = toSide(await realParts(null, old.deps.layout));
  service = divergencesService(current.deps);
  firstDivergedPosition = (await old.deps.ledger.head()).position + 1n;
  const root = (await readCa(current.deps))!.facts.sha256;
  const usersCa = (await findIssuingCa(current.deps, 'people'))!.facts.sha256;
  const serversCa = (await findIssuingCa(current.deps, 'servers'))!.facts.sha256;
  await replaceRoot(old.deps, SETTINGS, async () => [usersCa, serversCa], old.asActor());
  await rejoin();
  const { certificates, cas } = current.models;
  const getStatuses = () => [usersCa, serversCa].map((sha256) => certificates.get(sha256)?.status);

  assert.equal(getCount((await merge()).conflicts, 'revocation'), 3);
  assert.deepEqual(getStatuses(), ['known', 'known']);
  assert.ok(cas.findAnchor(root));

  await current.deps.ca.createIssuingCa('people', current.asActor());
  assert.equal(getCount((await merge()).conflicts, 'revocation'), 2);
  assert.deepEqual(getStatuses(), ['revoked', 'known']);
});
