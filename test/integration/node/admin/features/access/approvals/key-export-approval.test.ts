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
const CA_OPERATOR_ACTIONS = ['export-private-key', 'take-root-key', 'reissue-certificates'] as const;
let gateway: RealParts;
let certificates: CertificatesService;
let approvals: ApprovalsService;
let smimeKeyId = '';
let openPgpKeyId = '';

before(async () => {
  gateway = await realParts();
  certificates = certificatesService(gateway.parts);
  approvals = createApprovalsService(gateway.parts, ACCESS_RULES);
  await gateway.addOperator('anna', 'ca-operator');
  const alice = 'alice@example.org';
  [smimeKeyId = ''] = await certificates.createKeys(
    { address: alice, technology: 'smime' },
    gateway.asActor('anna'),
  );
  [openPgpKeyId = ''] = await certificates.createKeys(
    { address: alice, technology: 'openpgp' },
    gateway.asActor('anna'),
  );
});
after(() => gateway?.stop());

const exportBy = (operator: string, id = smimeKeyId): Promise<ExportedFile> =>
  certificates.exportPrivate({ id, password: PASSWORD }, gateway.asActor(operator, 'new mail program'));
const listRequestsFor = (operator: string) =>
  approvals.list({ actor: `operator/${operator}`, permittedActions: CA_OPERATOR_ACTIONS, canViewAll: false });
const decide = (operator: string, id: string, decision: 'approve' | 'decline') =>
  approvals.decide(
    { id, decision, permittedActions: CA_OPERATOR_ACTIONS },
    gateway.asActor(operator, 'spoke with Alice'),
  );
const APPROVAL_NEEDED = { code: 'needs-consent' };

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
    const { bytes, fileName } = await exportBy('anna', openPgpKeyId);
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

  it('no action needs approval, and it cannot be required until there is a second operator', async () => {
    const { demandedFor, persons } = await approvals.policy();
    assert.deepEqual(demandedFor, []);
    assert.equal(persons['export-private-key'], 1);
    const demand = approvals.setPolicy({ acts: ['export-private-key'] }, gateway.asActor('anna'));
    await assert.rejects(demand, /No second operator/);
  });
});

describe('with four-eyes approval', () => {
  before(async () => {
    await gateway.addOperator('otto', 'ca-operator');
    await approvals.setPolicy({ acts: ['export-private-key'] }, gateway.asActor('anna'));
  });

  it('repeated export attempts create only one request', async () => {
    await assert.rejects(exportBy('anna'), APPROVAL_NEEDED);
    await assert.rejects(exportBy('anna'), APPROVAL_NEEDED);
    const [request, another] = await listRequestsFor('otto');
    assert.equal(another, undefined);
    assert.deepEqual(request?.about, { key: smimeKeyId, owner: 'alice@example.org' });
    assert.equal(request?.askedBy, 'operator/anna');
    assert.equal(request?.reason, 'new mail program');
    assert.equal(request?.state, 'waiting');
    assert.equal(request?.mayApprove, true);
    assert.equal((await listRequestsFor('anna'))[0]?.mayApprove, false);
  });

  it('another operator approves, and the requester can act once', async () => {
    const id = (await listRequestsFor('otto'))[0]?.id ?? '';
    await assert.rejects(decide('anna', id, 'approve'), /your own request/);
    await decide('otto', id.slice(0, 8), 'approve');
    await assert.rejects(exportBy('otto'), APPROVAL_NEEDED, 'the approval is for another operator');
    await assert.rejects(exportBy('anna', openPgpKeyId), APPROVAL_NEEDED, 'it is for another key');
    assert.ok((await exportBy('anna')).bytes.length > 0);
    await assert.rejects(exportBy('anna'), APPROVAL_NEEDED, 'it is used up');
    const used = (await listRequestsFor('anna')).find((row) => row.id === id);
    assert.equal(used?.state, 'used');
    assert.equal(used?.decision?.reason, 'spoke with Alice');
  });

  it('two concurrent calls use an approval only once', async () => {
    const id =
      (await listRequestsFor('otto')).find((row) => row.state === 'waiting' && row.mayApprove)?.id ?? '';
    await decide('otto', id, 'approve');
    const requestedKey = (await listRequestsFor('anna')).find((row) => row.id === id)?.about.key ?? '';
    const results = await Promise.allSettled([
      exportBy('anna', requestedKey),
      exportBy('anna', requestedKey),
    ]);
    assert.deepEqual(results.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
  });

  it('a request expires', async () => {
    await assert.rejects(exportBy('anna'), APPROVAL_NEEDED);
    const waiting = (await listRequestsFor('otto')).filter((row) => row.state === 'waiting');
    gateway.advance(REQUEST_LIFETIME_MS);
    await assert.rejects(decide('otto', waiting[0]?.id ?? '', 'approve'), /No pending request/);
    assert.equal((await listRequestsFor('otto')).filter((row) => row.state === 'waiting').length, 0);
  });

  it('an approval expires when its approver loses a role or is disabled, but not on gaining a role', async () => {
    const operators = createOperatorsService(gateway.parts);
    await gateway.addOperator('vera', 'ca-operator');
    const setRoles = (...roles: ('ca-operator' | 'auditor')[]) =>
      operators.setRoles({ id: 'vera', roles, ownRoles: [] }, gateway.asActor('cli'));
    async function approvedByVera(): Promise<string> {
      await assert.rejects(exportBy('anna'), APPROVAL_NEEDED);
      const { id } = (await listRequestsFor('anna')).find((row) => row.state === 'waiting')!;
      await decide('vera', id, 'approve');
      return id;
    }
    await approvedByVera();
    await setRoles('ca-operator', 'auditor');
    await exportBy('anna');

    const id = await approvedByVera();
    await setRoles('auditor');
    await setRoles('ca-operator');
    assert.equal((await listRequestsFor('anna')).find((row) => row.id === id)?.state, 'ended');

    await approvedByVera();
    await operators.setEnabled({ id: 'vera', enabled: false }, gateway.asActor('cli'));
    await assert.rejects(exportBy('anna'), APPROVAL_NEEDED);
  });

  it('the command line must identify its operator, and the requirement can be lifted alone only on the host', async () => {
    await assert.rejects(exportBy('cli'), /--operator NAME/);
    await assert.rejects(approvals.setPolicy({ acts: [] }, gateway.asActor('anna')), APPROVAL_NEEDED);
    await approvals.setPolicy({ acts: [] }, gateway.asActor('cli', 'otto has left'));
    assert.ok((await exportBy('anna')).bytes.length > 0);
  });
});
