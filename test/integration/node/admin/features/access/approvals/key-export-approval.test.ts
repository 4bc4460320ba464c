/**
 * Four-eyes approval of a private key export: requested, approved by another operator, and used once. With a real log
 * and real keys.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { REQUEST_LIFETIME_MS } from '#domain/admin/approvals/approval.ts';
import {
  type ApprovalsService,
  createApprovalsService,
} from '#node/admin/features/access/approvals/approvals-service.ts';
import { createOperatorsService } from '#node/admin/features/access/operators/operators-service.ts';
import {
  type CertificatesService,
  certificatesService,
} from '#node/admin/features/pki/certificates/certificates-service.ts';
import type { ExportedFile } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { ACCESS_RULES } from '#node/admin/server/admin-router.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const PASSWORD = 'export password';
const OFFICER = ['export-private-key', 'take-root-key', 'reissue-certificates'] as const;
let stage: RealParts;
let certificates: CertificatesService;
let approvals: ApprovalsService;
let smime = '';
let openpgp = '';

before(async () => {
  stage = await realParts();
  certificates = certificatesService(stage.parts);
  approvals = createApprovalsService(stage.parts, ACCESS_RULES);
  await stage.addOperator('anna', 'ca-operator');
  const alice = 'alice@example.org';
  [smime = ''] = await certificates.createKeys(
    { address: alice, technology: 'smime' },
    stage.asActor('anna'),
  );
  [openpgp = ''] = await certificates.createKeys(
    { address: alice, technology: 'openpgp' },
    stage.asActor('anna'),
  );
});
after(() => stage?.stop());

const exportBy = (who: string, id = smime): Promise<ExportedFile> =>
  certificates.exportPrivate({ id, password: PASSWORD }, stage.asActor(who, 'new mail program'));
const listFor = (who: string) =>
  approvals.list({ actor: `operator/${who}`, permittedActions: OFFICER, canViewAll: false });
const decide = (who: string, id: string, decision: 'approve' | 'decline') =>
  approvals.decide({ id, decision, permittedActions: OFFICER }, stage.asActor(who, 'spoke with Alice'));
const NEEDED = { code: 'needs-consent' };

describe('without four-eyes approval', () => {
  it('one operator exports a private key, which OpenSSL opens with its chain', async () => {
    const { bytes, fileName } = await exportBy('anna');
    assert.equal(fileName, 'alice@example.org.p12');
    const show = ['pkcs12', '-info', '-nokeys', '-passin', `pass:${PASSWORD}`];
    const out = execFileSync('openssl', show, { input: bytes, stdio: 'pipe' }).toString();
    assert.equal(out.match(/BEGIN CERTIFICATE/g)?.length, 3, 'the export includes the CA certificates');
    execFileSync('openssl', ['pkcs12', '-nocerts', '-nodes', '-passin', `pass:${PASSWORD}`], {
      input: bytes,
      stdio: 'pipe',
    });
  });

  it('one operator exports an OpenPGP key, which GnuPG opens with the password', async () => {
    const { bytes, fileName } = await exportBy('anna', openpgp);
    assert.equal(fileName, 'alice@example.org.secret.asc');
    const home = mkdtempSync(join(tmpdir(), 'sealgate-consent-'));
    const gpg = (...args: string[]): string =>
      execFileSync('gpg', ['--homedir', home, '--batch', '--pinentry-mode', 'loopback', ...args], {
        stdio: 'pipe',
      }).toString();
    try {
      writeFileSync(join(home, 'key.asc'), bytes);
      writeFileSync(join(home, 'text'), 'hello');
      gpg('--import', join(home, 'key.asc'));
      assert.throws(() => gpg('--passphrase', 'another one', '--detach-sign', join(home, 'text')));
      gpg('--passphrase', PASSWORD, '--detach-sign', join(home, 'text'));
      gpg('--verify', join(home, 'text.sig'), join(home, 'text'));
    } finally {
      execFileSync('gpgconf', ['--homedir', home, '--kill', 'all']);
      rmSync(home, { recursive: true });
    }
  });

  it('is the initial state, and approval cannot be required while nobody could give it', async () => {
    const { demandedFor, persons } = await approvals.policy();
    assert.deepEqual(
      { demandedFor, persons: persons['export-private-key'] },
      { demandedFor: [], persons: 1 },
    );
    const demand = approvals.setPolicy({ acts: ['export-private-key'] }, stage.asActor('anna'));
    await assert.rejects(demand, /No second operator/);
  });
});

describe('with four-eyes approval', () => {
  before(async () => {
    await stage.addOperator('otto', 'ca-operator');
    await approvals.setPolicy({ acts: ['export-private-key'] }, stage.asActor('anna'));
  });

  it('the first call creates exactly one request', async () => {
    await assert.rejects(exportBy('anna'), NEEDED);
    await assert.rejects(exportBy('anna'), NEEDED);
    const [request, another] = await listFor('otto');
    assert.equal(another, undefined);
    assert.deepEqual(request?.about, { key: smime, owner: 'alice@example.org' });
    assert.equal(request?.askedBy, 'operator/anna');
    assert.equal(request?.reason, 'new mail program');
    assert.equal(request?.state, 'waiting');
    assert.equal(request?.mayApprove, true);
    assert.equal((await listFor('anna'))[0]?.mayApprove, false);
  });

  it('another operator approves, and the requester can act once', async () => {
    const id = (await listFor('otto'))[0]?.id ?? '';
    await assert.rejects(decide('anna', id, 'approve'), /your own request/);
    await decide('otto', id.slice(0, 8), 'approve');
    await assert.rejects(exportBy('otto'), NEEDED, 'the approval is for another operator');
    await assert.rejects(exportBy('anna', openpgp), NEEDED, 'it is for another key');
    assert.ok((await exportBy('anna')).bytes.length > 0);
    await assert.rejects(exportBy('anna'), NEEDED, 'it is used up');
    const used = (await listFor('anna')).find((row) => row.id === id);
    assert.equal(used?.state, 'used');
    assert.equal(used?.decision?.reason, 'spoke with Alice');
  });

  it('two concurrent calls use an approval only once', async () => {
    const id = (await listFor('otto')).find((row) => row.state === 'waiting' && row.mayApprove)?.id ?? '';
    await decide('otto', id, 'approve');
    const requestedKey = (await listFor('anna')).find((row) => row.id === id)?.about.key ?? '';
    const results = await Promise.allSettled([
      exportBy('anna', requestedKey),
      exportBy('anna', requestedKey),
    ]);
    assert.deepEqual(results.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
  });

  it('a request expires', async () => {
    await assert.rejects(exportBy('anna'), NEEDED);
    const waiting = (await listFor('otto')).filter((row) => row.state === 'waiting');
    stage.advance(REQUEST_LIFETIME_MS);
    await assert.rejects(decide('otto', waiting[0]?.id ?? '', 'approve'), /No pending request/);
    assert.equal((await listFor('otto')).filter((row) => row.state === 'waiting').length, 0);
  });

  it('an approval expires when its approver loses a role or is disabled, but not on gaining a role', async () => {
    const operators = createOperatorsService(stage.parts);
    await stage.addOperator('vera', 'ca-operator');
    const setRoles = (...roles: ('ca-operator' | 'auditor')[]) =>
      operators.setRoles({ id: 'vera', roles, ownRoles: [] }, stage.asActor('cli'));
    async function approvedByVera(): Promise<string> {
      await assert.rejects(exportBy('anna'), NEEDED);
      const { id } = (await listFor('anna')).find((row) => row.state === 'waiting')!;
      await decide('vera', id, 'approve');
      return id;
    }
    await approvedByVera();
    await setRoles('ca-operator', 'auditor');
    await exportBy('anna');

    const id = await approvedByVera();
    await setRoles('auditor');
    await setRoles('ca-operator');
    assert.equal((await listFor('anna')).find((row) => row.id === id)?.state, 'ended');

    await approvedByVera();
    await operators.setEnabled({ id: 'vera', enabled: false }, stage.asActor('cli'));
    await assert.rejects(exportBy('anna'), NEEDED);
  });

  it('the command line must identify its operator, and the requirement can be lifted alone only on the host', async () => {
    await assert.rejects(exportBy('cli'), /--operator NAME/);
    await assert.rejects(approvals.setPolicy({ acts: [] }, stage.asActor('anna')), NEEDED);
    await approvals.setPolicy({ acts: [] }, stage.asActor('cli', 'otto has left'));
    assert.ok((await exportBy('anna')).bytes.length > 0);
  });
});
