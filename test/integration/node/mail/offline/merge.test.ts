/**
 * Each merge rule, and the limits of offline operation. A cut separates a pair: the voter keeps the majority, and the
 * standby works offline until its changes are merged.
 */
import assert from 'node:assert/strict';
import { createPublicKey } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { type PartnerKeyCommand, partnerKeyDecider, partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { recordIpAttempt } from '#node/partners/pdf-passwords/pair-login.ts';
import { isInvitationUsed } from '#node/partners/pdf-passwords/pair-passwords.ts';
import { listCertifiedKeys } from '#node/pki/ca/certified-keys.ts';
import { ClusterKey } from '#node/pki/keys/process/cluster-key.ts';
import { ClusterSecrets } from '#node/pki/keys/process/cluster-secrets.ts';
import { KeyRotator } from '#node/pki/keys/process/key-rotator.ts';
import { loadNodeKey } from '#node/pki/keys/process/node-key.ts';
import { VaultKeys } from '#node/pki/keys/process/vault-keys.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { JOURNAL_BYTES_MAX } from '#node/storage/ledger/offline-port.ts';
import { exportRawPublicKey } from '#node/storage/spool/sealed-box.ts';
import { type CutPair, cutPair, LIMIT_MS } from '#test/support/node/mail/offline/cut-pair.ts';
import { bothSides, SENDER, type Side } from './both-sides.ts';

let pair: CutPair;
let sides: ReturnType<typeof bothSides>;

before(async () => {
  pair = await cutPair();
  sides = bothSides(pair);
});
after(() => pair?.stop());

async function heal(): Promise<void> {
  await pair.heal();
  await sides.caughtUp('voter');
  assert.equal(await pair.standby.journal.read(), null);
}

/** Returns a function that tells whether the link in this side's invitation is spent. */
async function invite(side: Side, recipient: string): Promise<() => Promise<boolean>> {
  pair.real.advance(1000);
  const invitedAt = pair.voter.nowMs();
  await sides.invite(side, recipient);
  pair.real.advance(1000);
  return () => isInvitationUsed(pair.voter.ledger, { sender: SENDER, recipient }, invitedAt);
}

const getCertificates = (address: string) => listCertifiedKeys(pair.voter.models, address);

describe('keys made offline', () => {
  it('sign at once, are unknown to the rest until the merge, and are then marked in the log', async () => {
    await pair.cut();
    const keyId = await sides.sign('standby', 'ann@example.org', 'smime');
    assert.ok(keyId);
    assert.equal(await pair.standby.ledger.offline.status().then(({ changes }) => changes), 1);
    assert.equal(pair.voter.models.users.findEnrolled('ann@example.org'), null);
    await pair.restartStandby();
    assert.equal(await sides.sign('standby', 'ann@example.org', 'smime'), keyId);
    await heal();
    assert.equal(await sides.sign('voter', 'ann@example.org', 'smime'), keyId);
    const events = await pair.voter.ledger.readStream('person/ann@example.org');
    assert.deepEqual(
      events.map(({ reason }) => reason),
      Array(2).fill('made offline on standby: first message to be signed'),
    );
    const merges = await pair.voter.ledger.readStream('offline/standby');
    assert.ok(merges.at(-1)!.position > events[1]!.position);
  });

  it('keep decrypting if the other side made keys too, whose keys sign from then on', async () => {
    await pair.cut();
    const offline = await sides.sign('standby', 'ben@example.org', 'smime');
    const offlinePgp = await sides.sign('standby', 'ben@example.org', 'openpgp');
    const online = await sides.sign('voter', 'ben@example.org', 'smime');
    const onlinePgp = await sides.sign('voter', 'ben@example.org', 'openpgp');
    await heal();
    assert.equal(await sides.sign('standby', 'ben@example.org', 'smime'), online);
    assert.equal(await sides.sign('standby', 'ben@example.org', 'openpgp'), onlinePgp);
    const known = pair.voter.models.ownKeys.listByAddress('ben@example.org').map(({ facts }) => facts.keyId);
    for (const keyId of [offline, online, offlinePgp, onlinePgp]) assert.ok(known.includes(keyId!));
    assert.ok(getCertificates('ben@example.org').some(({ key }) => key.facts.keyId === offline));
  });

  it('do not bring back a user who was removed meanwhile', async () => {
    await sides.sign('voter', 'cem@example.org', 'openpgp');
    await pair.cut();
    await sides.sign('standby', 'cem@example.org', 'smime');
    await usersService(pair.voter).withdraw({ address: 'cem@example.org' }, pair.real.asActor('cli'));
    await heal();
    assert.equal(await sides.sign('standby', 'cem@example.org', 'smime'), null);
  });

  it("are revoked if the user's certificate was revoked meanwhile", async () => {
    await pair.cut();
    const offline = await sides.sign('standby', 'dea@example.org', 'smime');
    await sides.sign('voter', 'dea@example.org', 'smime');
    const [{ certificate }] = getCertificates('dea@example.org') as [ReturnType<typeof getCertificates>[0]];
    await pair.voter.ca.revoke(certificate.facts.sha256, 'affiliationChanged', pair.real.asActor('cli'));
    await heal();
    const offlineKey = getCertificates('dea@example.org').find(({ key }) => key.facts.keyId === offline);
    assert.equal(offlineKey?.certificate.revocation?.reason, 'affiliationChanged');
  });

  it('are destroyed, and their certificates revoked, if the user was erased meanwhile', async () => {
    await sides.sign('voter', 'eva@example.org', 'openpgp');
    await pair.cut();
    const keyId = await sides.sign('standby', 'eva@example.org', 'smime');
    const issued = listCertifiedKeys(pair.standby.models, 'eva@example.org');
    await sides.erase('eva@example.org');
    await heal();
    assert.deepEqual(await pair.voter.ledger.vault.names('data-key/person/eva'), []);
    assert.deepEqual(pair.standby.models.ownKeys.listByAddress('eva@example.org'), []);
    for (const { certificate } of issued)
      assert.equal(pair.voter.models.certificates.get(certificate.facts.sha256)?.status, 'revoked');
    const request = {
      keyId: keyId!,
      scheme: { scheme: 'rsa-pkcs1', hash: 'sha256' } as const,
      tbs: Buffer.from('text'),
    };
    await assert.rejects(pair.standby.keys.sign(request), { code: 'no-such-key' });
  });
});

describe('PDF passwords made offline', () => {
  it("become the pair's password if the other side made none", async () => {
    await pair.cut();
    const pdf = await sides.pdf('standby', 'one@partner.example');
    assert.equal(await sides.signIn('standby', 'one@partner.example', pdf, pdf.text), 'authenticated');
    await heal();
    assert.equal((await sides.pdf('voter', 'one@partner.example')).text, pdf.text);
  });

  it('open only their own messages if the other side made one too', async () => {
    const recipient = 'two/parts@partner.example';
    await pair.cut();
    const online = await sides.pdf('voter', recipient);
    const offline = await sides.pdf('standby', recipient);
    for (const { text } of [online, offline]) {
      assert.equal(await sides.signIn('voter', recipient, offline, text), 'unavailable');
      assert.equal(await sides.signIn('standby', recipient, online, text), 'unavailable');
    }
    await heal();
    assert.equal((await sides.pdf('standby', recipient)).text, online.text);
    assert.equal(await sides.readPassword('voter', recipient, offline.version), offline.text);
    assert.equal(await sides.signIn('voter', recipient, offline, online.text), 'wrong');
    assert.equal(await sides.signIn('voter', recipient, offline, offline.text), 'authenticated');
    assert.equal(await sides.signIn('voter', recipient, online, offline.text), 'wrong');
    assert.equal(await sides.signIn('voter', recipient, online, online.text), 'authenticated');
    await sides.choose('voter', recipient, 'Seven green boats 42');
    assert.equal(await sides.signIn('voter', recipient, offline, offline.text), 'wrong');
    assert.equal(await sides.signIn('voter', recipient, offline, 'Seven green boats 42'), 'authenticated');
  });

  it('are not used again if the password was voided meanwhile', async () => {
    await sides.pdf('voter', 'three@partner.example');
    await pair.cut();
    await sides.choose('standby', 'three@partner.example', 'Chosen with the stolen one 7');
    await sides.voidPassword('voter', 'three@partner.example');
    await heal();
    assert.equal(await sides.current('standby', 'three@partner.example'), null);
  });

  it('can be registered with an invitation from before the cut', async () => {
    await sides.invite('voter', 'four@partner.example');
    await pair.cut();
    assert.equal(
      (await sides.register('standby', 'four@partner.example', 'Seven green boats 42')).kind,
      'done',
    );
    await heal();
    assert.equal((await sides.pdf('voter', 'four@partner.example')).text, 'Seven green boats 42');
    assert.equal(pair.voter.models.pdf.getInvitation(SENDER, 'four@partner.example').status, 'accepted');
  });

  it("do not release the messages that wait for the other side's invitation", async () => {
    await pair.cut();
    const isVotersUsed = await invite('voter', 'five@partner.example');
    const isStandbysUsed = await invite('standby', 'five@partner.example');
    await sides.register('standby', 'five@partner.example', 'Seven green boats 42');
    await heal();
    assert.equal(await sides.current('voter', 'five@partner.example'), null);
    assert.equal(pair.voter.models.pdf.getInvitation(SENDER, 'five@partner.example').status, 'open');
    assert.equal(await isVotersUsed(), false);
    assert.equal(await isStandbysUsed(), true);
  });

  it("keep the other side's registration from releasing the messages that wait here", async () => {
    await pair.cut();
    for (const side of ['voter', 'standby'] as const) await invite(side, 'mirror@partner.example');
    await sides.register('voter', 'mirror@partner.example', 'Chosen by an intruder 13');
    await heal();
    assert.equal(await sides.current('standby', 'mirror@partner.example'), null);
  });

  it('leave both links working if neither invitation was accepted', async () => {
    await pair.cut();
    const usageChecks = [
      await invite('voter', 'both@partner.example'),
      await invite('standby', 'both@partner.example'),
    ];
    await heal();
    for (const isUsed of usageChecks) assert.equal(await isUsed(), false);
  });

  it('open the replies to PDFs that were sent after an interrupted merge', async () => {
    const recipient = 'late@partner.example';
    await pair.cut();
    await sides.pdf('voter', recipient);
    await sides.pdf('standby', recipient);
    await pair.heal(2); // The data key and the password.
    await pair.cut();
    const events = await pair.voter.ledger.readStream(`pdf-pair/${SENDER}/${recipient}`);
    assert.deepEqual(
      events.map(({ kind }) => kind),
      ['PdfPasswordSet', 'PdfPasswordSet', 'PdfNoticeAsked'],
    );
    const pdf = await sides.pdf('standby', recipient);
    await heal();
    assert.equal(await sides.signIn('voter', recipient, pdf, pdf.text), 'authenticated');
  });

  it('leave no password in use if an invitation was accepted on both sides', async () => {
    const isOldUsed = await invite('voter', 'six@partner.example');
    await pair.cut();
    await sides.register('voter', 'six@partner.example', 'Chosen by an intruder 13');
    await sides.register('standby', 'six@partner.example', 'Seven green boats 42');
    await heal();
    assert.equal(await sides.current('voter', 'six@partner.example'), null);
    const isNewUsed = await invite('voter', 'six@partner.example');
    assert.equal(await isOldUsed(), true);
    assert.equal(await isNewUsed(), false);
  });

  it('are erased with the recipient after the merge', async () => {
    await pair.cut();
    const { version } = await sides.pdf('standby', 'seven@partner.example');
    await heal();
    await sides.erase('seven@partner.example');
    assert.deepEqual(await pair.voter.ledger.vault.names('data-key/partner/seven'), []);
    await assert.rejects(sides.readPassword('standby', 'seven@partner.example', version), {
      code: 'no-such-key',
    });
  });
});

describe("an external user's key that was found offline", () => {
  const importKey = (side: Side, fingerprint: string, revoked = false) => {
    const at = pair.voter.nowMs();
    const facts = {
      publicKey: 'a2V5',
      addresses: [`${fingerprint}@partner.example`],
      createdAt: at,
      expiresAt: null,
    };
    const command = {
      type: 'ImportPartnerKey',
      fingerprint,
      origin: 'wkd',
      userIds: [],
      usages: ['encrypt'],
      ...facts,
      revoked,
      at,
    } as const;
    return change(side, fingerprint, command);
  };
  const change = (side: Side, fingerprint: string, command: PartnerKeyCommand) =>
    execute(
      pair[side].ledger,
      partnerKeyDecider,
      partnerKeyStream(fingerprint),
      command,
      pair.real.asActor('cli'),
    );
  const getStatus = (side: Side, fingerprint: string) =>
    pair[side].models.partnerKeys.get(fingerprint)?.status;

  it('is usable at once, and stays so unless an operator distrusted it meanwhile', async () => {
    const kept = 'a'.repeat(40);
    const distrusted = 'b'.repeat(40);
    const at = pair.voter.nowMs();
    await pair.cut();
    await importKey('voter', distrusted);
    await change('voter', distrusted, { type: 'DistrustPartnerKey', at });
    for (const fingerprint of [kept, distrusted]) {
      await importKey('standby', fingerprint);
      await change('standby', fingerprint, { type: 'TrustPartnerKey', at });
      assert.equal(getStatus('standby', fingerprint), 'trusted');
    }
    await heal();
    for (const side of ['voter', 'standby'] as const) {
      assert.equal(getStatus(side, kept), 'trusted');
      assert.equal(getStatus(side, distrusted), 'distrusted');
    }
  });

  it("keeps its owner's revocation even if the other side imported it too", async () => {
    const fingerprint = 'c'.repeat(40);
    await pair.cut();
    await importKey('voter', fingerprint);
    await importKey('standby', fingerprint, true);
    await heal();
    assert.equal(getStatus('voter', fingerprint), 'revoked');
  });
});

describe('a merge', () => {
  it('that keeps failing lets the gateway see new events meanwhile, and is completed later', async () => {
    await sides.sign('voter', 'gus@example.org', 'openpgp');
    await pair.cut();
    const first = await sides.pdf('standby', 'stuck@partner.example');
    await usersService(pair.voter).withdraw({ address: 'gus@example.org' }, pair.real.asActor('cli'));
    const knowsGus = (): boolean => pair.standby.models.users.findEnrolled('gus@example.org') !== null;
    await pair.heal(0);
    assert.equal(knowsGus(), true);
    pair.real.advance(60_000);
    await pair.heal(0);
    assert.equal(knowsGus(), false);
    assert.equal((await pair.standby.ledger.status()).writable, true);

    // The next cut starts from what the gateway has seen since.
    await sides.pdf('voter', 'seen@partner.example');
    await pair.cut();
    await pair.restartStandby();
    assert.equal(knowsGus(), false);
    await sides.choose('standby', 'seen@partner.example', 'Seven green boats 42');
    assert.equal((await pair.standby.journal.status()).changes, 2);
    assert.equal(await sides.readPassword('standby', 'stuck@partner.example', first.version), first.text);
    await heal();
    await pair.restartStandby();
    assert.equal((await pair.standby.journal.status()).changes, 0);
    assert.equal((await sides.pdf('voter', 'stuck@partner.example')).text, first.text);
    assert.equal((await sides.pdf('voter', 'seen@partner.example')).text, 'Seven green boats 42');
  });

  it('sees the events of a recovered log that is shorter than the one it had', async () => {
    await pair.cut();
    await sides.pdf('standby', 'diverged@partner.example');
    const online = await sides.pdf('voter', 'diverged@partner.example');
    const { offlineJournal } = pair.standby.layout;
    const diverged = readFileSync(offlineJournal, 'utf8')
      .replaceAll(/"base":"\d+"/g, '"base":"1000000"')
      .replaceAll('"generation":1', '"generation":0');
    writeFileSync(offlineJournal, diverged);
    await pair.restartStandby();
    await heal();
    assert.equal((await sides.pdf('standby', 'diverged@partner.example')).text, online.text);
  });

  it('replicates a data key that reaches the journal just after the majority has returned', async () => {
    await pair.cut();
    const { journal, mergeJob } = pair.standby;
    const { addDataKey } = journal;
    journal.addDataKey = async (key) => {
      journal.addDataKey = addDataKey;
      await pair.heal();
      return addDataKey(key);
    };
    const pdf = await sides.pdf('standby', 'overtaken@partner.example');
    assert.equal((await journal.read())?.dataKeys.length, 1);
    await mergeJob.run(new AbortController().signal);
    assert.equal((await sides.pdf('voter', 'overtaken@partner.example')).text, pdf.text);
  });

  it('loses no secret if the other side has discarded the cluster key', async () => {
    await pair.cut();
    const pdf = await sides.pdf('standby', 'moved@partner.example');
    const { ledger, layout } = pair.voter;
    const { vault } = ledger;
    const { node } = await ledger.identity();
    const nodeKey = loadNodeKey(layout.keys);
    const clusterKey = await ClusterKey.load({ vault, node, nodeKey, tokens: null }, false);
    const secrets = new ClusterSecrets(new VaultKeys(vault, clusterKey));
    const holders = [{ node, nodeKey: exportRawPublicKey(createPublicKey(nodeKey)) }];
    const move = { replacement: 'move-1', keyVersion: 1, holders, moveTo: 'software' } as const;
    await new KeyRotator(vault, clusterKey, secrets).run(move);
    assert.equal(clusterKey.keys.length, 1);
    await heal();
    assert.equal((await sides.pdf('voter', 'moved@partner.example')).text, pdf.text);
  });
});

describe('a gateway without a majority', () => {
  it('counts failed sign-ins, which add to those of the other side', async () => {
    const pdf = await sides.pdf('voter', 'eight@partner.example');
    await pair.cut();
    const guesses: string[] = [];
    for (const side of ['voter', 'voter', 'standby', 'standby', 'standby', 'standby'] as const)
      guesses.push(await sides.signIn(side, 'eight@partner.example', pdf, 'a guess'));
    assert.deepEqual(guesses, ['wrong', 'wrong', 'wrong', 'wrong', 'wrong', 'locked']);
    await heal();
    assert.equal(pair.voter.models.pdf.getAccess(SENDER, 'eight@partner.example').failures, 5);
  });

  it('reserves journal space for outgoing mail, however many sign-ins fail', async () => {
    await pair.cut();
    const meta = () => ({ ...pair.real.asActor('cli'), reason: 'x'.repeat(JOURNAL_BYTES_MAX / 8) });
    const recordFailedSignIn = (n: number) =>
      recordIpAttempt(pair.standby.ledger, `192.0.2.${n}`, 'wrong', meta());
    for (let n = 1; n <= 4; n++) await recordFailedSignIn(n);
    await assert.rejects(recordFailedSignIn(5), { code: 'no-quorum' });
    assert.ok((await sides.pdf('standby', 'flooded@partner.example')).text);
    const { changes, dataKeys } = (await pair.standby.journal.read())!;
    await pair.standby.journal.clear(changes.length + dataKeys.length); // The padded events are too large for the log.
    await heal();
  });

  it('rejects administrative changes', async () => {
    await pair.cut();
    const remove = { type: 'RemoveMailDomain', at: pair.voter.nowMs() } as const;
    const stream = mailDomainStream('example.org');
    await assert.rejects(
      execute(pair.standby.ledger, mailDomainDecider, stream, remove, pair.real.asActor('cli')),
      {
        code: 'no-quorum',
      },
    );
    await heal();
  });

  it('creates nothing after the time limit, even after a restart, and keeps what it has created', async () => {
    await pair.cut();
    const pdf = await sides.pdf('standby', 'nine@partner.example');
    pair.real.advance(LIMIT_MS);
    await pair.restartStandby();
    await assert.rejects(sides.pdf('standby', 'ten@partner.example'), { code: 'no-quorum' });
    await assert.rejects(sides.sign('standby', 'fay@example.org', 'smime'), { code: 'no-quorum' });
    assert.equal((await sides.pdf('standby', 'nine@partner.example')).text, pdf.text);
    await heal();
    assert.equal((await sides.pdf('voter', 'nine@partner.example')).text, pdf.text);
  });
});
