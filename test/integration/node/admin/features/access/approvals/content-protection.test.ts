/**
 * Who counts as a second administrator, what happens without approval, and what a failure does to an approval. With the
 * real procedures and a real log.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { createApprovalsService } from '#node/admin/features/access/approvals/approvals-service.ts';
import {
  createAccessAlertSource,
  createGuardService,
} from '#node/admin/features/access/approvals/guard-service.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import { createOperatorsService } from '#node/admin/features/access/operators/operators-service.ts';
import { createClusterQueue } from '#node/admin/features/mail/queue/cluster-queue.ts';
import type { LocalQueue } from '#node/admin/features/mail/queue/local-queue.ts';
import { queueHandlers } from '#node/admin/features/mail/queue/queue-handlers.ts';
import type { QueueService } from '#node/admin/features/mail/queue/queue-types.ts';
import { withReleaseApproval } from '#node/admin/features/mail/queue/release-approval.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { ACCESS_RULES } from '#node/admin/server/admin-router.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';
import { makeCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

const RIGHTS = { roles: ['administrator'], permissions: [], organisation: null } as const;
const ALL_PROCEDURES = ACCESS_RULES.allowedProcedures(RIGHTS);
const APPROVAL_NEEDED = { code: 'needs-consent' };

let gateway: RealParts;
let services: ReturnType<typeof createServices>;
const retried: string[] = [];

/** This gateway's IDs begin with `here`, the other's with `there`. The `bad` ones are undeliverable. */
function createTwoQueues(): QueueService {
  const fakeQueue = (name: string) =>
    ({
      findCandidates: (location: string, input: string) =>
        (location === 'quarantine' ? [`${name}-bad`] : [`${name}-bad`, `${name}-on-hold`])
          .filter((id) => id.startsWith(input))
          .map((id) => ({ id, recipients: [] })),
      act: async ({ id }: { id: string }) => void retried.push(id),
    }) as unknown as LocalQueue;
  const gateways = {
    isStandalone: false,
    queryAll: async (query: (node: string) => unknown) => [
      { node: 'two', name: 'gw-2', response: await query('two') },
    ],
  } as unknown as OtherGateways;
  return createClusterQueue(fakeQueue('here'), gateways, async (_, query) =>
    JSON.stringify(await createPeerRequestDispatcher(queueHandlers(fakeQueue('there')))(JSON.parse(query))),
  ) as QueueService;
}

const createServices = ({ parts }: RealParts) => ({
  approvals: createApprovalsService(parts, ACCESS_RULES),
  certificates: certificatesService(parts),
  guard: createGuardService(parts),
  operators: createOperatorsService(parts),
  users: usersService(parts),
  queue: withReleaseApproval(createTwoQueues(), parts),
});

before(async () => {
  gateway = await realParts();
  services = createServices(gateway);
  for (const id of ['admin', 'anna']) await gateway.addOperator(id, 'administrator');
});
after(() => gateway?.stop());

function call(operator: string, name: string, input: object, procedures = ALL_PROCEDURES): Promise<unknown> {
  const caller = {
    ...gateway.asActor(operator),
    procedures,
    areas: ACCESS_RULES.changeableAreas(RIGHTS),
    organisation: null,
  };
  const context = { caller, services, access: ACCESS_RULES, log: gateway.parts.log };
  const procedure = ACCESS_RULES.procedures.find((item) => item.name === name)!;
  return procedure.call(context, name === 'approvals.carryOut' ? input : { ...input, reason: 'a test' });
}
const listRequests = () =>
  services.approvals.list({ actor: 'operator/otto', permittedActions: [], canViewAll: true });
const readAlertText = async (): Promise<string> =>
  (await createAccessAlertSource(gateway.parts, ACCESS_RULES)(Date.now()))
    .map(({ sentence }) => sentence)
    .join('\n');
async function approveNewest(): Promise<void> {
  await call('otto', 'approvals.decide', { id: (await listRequests())[0]?.id, decision: 'approve' });
}

it('lets a retry release an undeliverable message only for callers who may release it alone', async () => {
  async function expectQuarantineKept(procedures: ReadonlySet<string>): Promise<void> {
    retried.length = 0;
    for (const prefix of ['here', 'there']) {
      await assert.rejects(
        call('anna', 'queue.retry', { queueId: `${prefix}-b` }, procedures),
        /is in quarantine/,
      );
      const queueIds = [`${prefix}-bad`, `${prefix}-on-hold`];
      await call('anna', 'queue.actOnQueued', { act: 'retry', queueIds }, procedures);
    }
    assert.deepEqual(retried, ['here-on-hold', 'there-on-hold']);
  }
  await call('anna', 'queue.retry', { queueId: 'there-bad' });
  assert.deepEqual(retried, ['there-bad']);
  await expectQuarantineKept(new Set(['queue.retry', 'queue.actOnQueued']));
  await call('anna', 'approvals.setPolicy', { acts: ['release-held-mail'] });
  await expectQuarantineKept(ALL_PROCEDURES);
});

it('does not restore the approval of a rejected action if that would need a newer log format', async () => {
  const release = () =>
    withApproval(gateway.parts, { kind: 'release-held-mail', about: {} }, gateway.asActor('anna'), () =>
      Promise.reject(new AdminRefusal('unknown', quotedText('gone'))),
    );
  await assert.rejects(release(), APPROVAL_NEEDED);
  await approveNewest();
  await assert.rejects(release(), /gone/);
  assert.equal((await listRequests())[0]?.state, 'used');
});

it('does not count an administrator who still has an initial password as the second one', async () => {
  const protect = () => call('anna', 'approvals.setProtection', { enabled: true });
  await assert.rejects(protect(), /needs two administrators/);
  await call('anna', 'operators.create', { id: 'otto', name: '', roles: ['administrator'] });
  await assert.rejects(protect(), /needs two administrators/);
  const { passwordHash } = gateway.parts.models.operators.get('otto')!;
  await services.operators.setPassword(
    { id: 'otto', passwordHash, mustChange: false },
    gateway.asActor('otto'),
  );
  await protect();
});

it("lets one operator distrust or revoke a recipient's key without approval, and raises an alert", async () => {
  const validity = { notBefore: Date.now() - DAY_MS, notAfter: Date.now() + DAY_MS };
  const { certificate } = makeCertificate({ mail: ['bob@partner.example'], ...validity });
  const file = { fileName: 'bob.der', bytes: certificate.der, password: '' };
  await services.certificates.import(file, gateway.asActor('cli'));
  const id = `smime/${certificate.sha256}`;

  const unknown = { id: `smime/${'0'.repeat(64)}`, trust: 'distrusted' };
  await assert.rejects(call('anna', 'certificates.setTrust', unknown));
  assert.doesNotMatch(await readAlertText(), /out of use/);

  await call('anna', 'certificates.setTrust', { id, trust: 'distrusted' });
  assert.match(await readAlertText(), /^anna took a key, .* may now be sent unencrypted/);
  const [row] = await listRequests();
  assert.partialDeepStrictEqual(row, {
    act: 'stop-encryption',
    state: 'used',
    decision: null,
    reason: 'a test',
  });
  assert.match(row?.about.change ?? '', /Addresses: bob@partner\.example/);
  await call('anna', 'certificates.revoke', { id, why: 'keyCompromise' });
  assert.match(await readAlertText(), /^anna took keys, .* 2 times/);
});

it('restores the approval if the action is rejected, and raises no alert until it succeeds', async () => {
  const remove = () => call('anna', 'people.removeDomain', { domain: 'new.example' });
  await assert.rejects(remove(), /has to approve/);
  await approveNewest();
  await assert.rejects(remove(), /not one of your mail domains/);
  assert.doesNotMatch(await readAlertText(), /used an approval from otto for “Change routes/);
  await services.users.addDomain({ domain: 'new.example' }, gateway.asActor('cli'));
  await remove();
  assert.match(await readAlertText(), /anna used an approval from otto for “Change routes/);
  await assert.rejects(remove(), /has to approve/);
});

it('does not restore the approval if the failed action may have had an effect', async () => {
  const failures = {
    timeout: () => Promise.reject(new AdminRefusal('unavailable', quotedText('failed'))),
    bug: () => Promise.reject(new Error('failed')),
    async halfway() {
      await services.users.addDomain({ domain: 'half.example' }, gateway.asActor('anna'));
      throw new AdminRefusal('conflict', quotedText('failed'));
    },
  };
  for (const [name, run] of Object.entries(failures)) {
    const attempt = () =>
      withApproval(gateway.parts, { kind: 'change-keys', about: { name } }, gateway.asActor('anna'), run);
    await assert.rejects(attempt(), APPROVAL_NEEDED);
    await approveNewest();
    await assert.rejects(attempt(), /failed/);
    await assert.rejects(attempt(), APPROVAL_NEEDED, name);
  }
});

it('raises an alert for turning previews on, but not for an approved preview', async () => {
  async function requestAndApprove(procedure: string): Promise<string> {
    const action = { kind: 'preview-message', about: { procedure } } as const;
    const attempt = () => withApproval(gateway.parts, action, gateway.asActor('anna'), async () => {});
    await assert.rejects(attempt(), APPROVAL_NEEDED);
    await approveNewest();
    await attempt();
    return readAlertText();
  }
  assert.doesNotMatch(await requestAndApprove('queue.preview'), /Preview a quarantined message/);
  assert.match(await requestAndApprove('queue.setPreview'), /Preview a quarantined message/);
});

it('raises an alert when the local command line changes an operator or turns protection off', async () => {
  await call('cli', 'operators.create', { id: 'petra', name: '', roles: ['administrator'] });
  assert.match(
    await readAlertText(),
    /“Change operators, roles or sign-in” was performed on the gateway’s command line/,
  );
  await call('cli', 'approvals.setPolicy', { acts: [] });
  assert.match(
    await readAlertText(),
    /“Turn off four-eyes approval” was performed on the gateway’s command line/,
  );
});

it('lets only the requester apply an approved change that may be specific to one gateway of a cluster', async () => {
  await call('anna', 'approvals.setProtection', { enabled: true });
  const domain = 'cluster.example';
  async function requestAndApprove(kind: 'change-system' | 'change-keys'): Promise<string> {
    const stored = { procedure: 'any', input: '{}' };
    const request = withApproval(
      gateway.parts,
      { kind, about: {}, call: stored },
      gateway.asActor('anna'),
      async () => {},
    );
    await assert.rejects(request, APPROVAL_NEEDED);
    await approveNewest();
    return (await listRequests())[0]!.id;
  }
  const asApprover = (id: string) =>
    services.guard.getApprovedCall(id, 'operator/otto', { asApprover: true });
  await assert.rejects(call('anna', 'people.addDomain', { domain }), /has to approve/);
  await approveNewest();
  const mailFlowId = (await listRequests())[0]!.id;
  const gatewaySpecificIds = [mailFlowId, await requestAndApprove('change-system')];
  const clusterWideId = await requestAndApprove('change-keys');
  for (const id of gatewaySpecificIds) assert.equal((await asApprover(id)).requester, 'operator/anna');

  const ca = { series: 1, certificate: 'Z3c' };
  const cluster = {
    clusterId: 'id',
    founder: {
      node: 'a',
      name: 'a',
      publicKey: 'a',
      nodeKey: 'a',
      site: '',
      peerAddress: 'a:1',
      etcdClient: 'https://a:2',
      etcdPeer: 'https://a:3',
    },
    authorities: { gateway: ca, peer: ca, client: ca },
    external: false,
  };
  await perform(
    gateway.parts,
    clusterDecider,
    CLUSTER_STREAM,
    { type: 'FormCluster', ...cluster },
    gateway.asActor('cli'),
  );
  for (const id of gatewaySpecificIds) {
    await assert.rejects(asApprover(id), /The requester must apply it/);
    assert.equal((await services.guard.getApprovedCall(id, 'operator/anna')).requester, 'operator/anna');
  }
  assert.equal((await asApprover(clusterWideId)).requester, 'operator/anna');
  await call('anna', 'approvals.carryOut', { id: mailFlowId });
  assert.ok(gateway.parts.models.users.findDomain(`jo@${domain}`));
});
