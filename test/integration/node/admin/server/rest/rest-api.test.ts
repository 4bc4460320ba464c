/**
 * The REST API over HTTP: two web servers share one real log, like two gateways in a cluster.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { createApprovalsService } from '#node/admin/features/access/approvals/approvals-service.ts';
import { createOperatorsService } from '#node/admin/features/access/operators/operators-service.ts';
import { createOrganisationsService } from '#node/admin/features/access/organisations/organisations-service.ts';
import { ACCESS_RULES } from '#node/admin/server/admin-router.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { tokensService } from '#node/admin/server/rest/tokens-service.ts';
import type { WebServer } from '#node/admin/server/web-server.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { runningWeb } from '#test/support/node/admin/server/running-web.ts';
import { serveServices } from '#test/support/node/admin/server/serve-services.ts';

const DAY_MS = 86_400_000;
let serverA: RunningWeb;
let serverB: WebServer;
/** Runs before and after an enrolment is recorded. */
let enrolHooks: { before?: () => Promise<void>; after?: () => void } = {};

before(async () => {
  serverA = await runningWeb();
  const { services, deps } = serverA;
  const { enroll } = services.users;
  services.users.enroll = async (request, by) => {
    await enrolHooks.before?.();
    await enroll(request, by);
    enrolHooks.after?.();
  };
  for (const id of ['anna', 'otto']) await serverA.addOperator(id, ['administrator']);
  serverB = await serveServices(deps, { ...services, tokens: tokensService(deps) }, deps);
});
after(async () => {
  await serverB?.stop();
  await serverA?.dispose();
});

const asActor = (name: string) => serverA.asActor(name === 'cli' ? name : `operator/${name}`);

const createToken = (scope: string[], creator = 'anna', organisation: string | null = null) =>
  tokensService(serverA.deps).create({ name: 'test', scope, days: 30, organisation }, asActor(creator));

async function call(
  token: string,
  path: string,
  input?: unknown,
  { key = '', server = serverA as Pick<WebServer, 'url'> } = {},
) {
  const response = await fetch(`${server.url}/api/v1/${path}`, {
    method: 'POST',
    headers: {
      authorization: `Bearer ${token}`,
      'content-type': 'application/json',
      ...(key && { 'idempotency-key': key }),
    },
    body: JSON.stringify(input),
  });
  const body = JSON.parse(await response.text());
  return {
    body,
    headers: response.headers,
    outcome: response.ok ? 'done' : `${response.status} ${body.code}`,
  };
}
const callForOutcome = async (...args: Parameters<typeof call>): Promise<string> =>
  (await call(...args)).outcome;
const readEvents = () => serverA.deps.ledger.read(1n, 1000);
const readLogText = async (): Promise<string> =>
  (await readEvents()).map(({ payload }) => Buffer.from(payload)).join();
const countEvents = async (kind: string): Promise<number> =>
  (await readEvents()).filter((event) => event.kind === kind).length;
const userInput = (name: string) => ({ address: `${name}@example.org`, name });

it('names the gateways that lack a change in a header, but not after a dry run or a failure', async (t) => {
  const { services, deps } = serverA;
  const connectionRules = { setRules: async () => null } as never;
  const server = await serveServices(deps, { ...services, connectionRules }, deps, async (run) => ({
    result: await run(),
    findUnconfirmed: async () => ({ gateways: ['gw-2', 'gw-3'], stopsMessages: false }),
  }));
  t.after(() => server.stop());
  const { token } = await createToken(['door.setRules']);
  async function setRules(input: object): Promise<object> {
    const { outcome, headers } = await call(token, 'door/setRules', { reason: 'test', ...input }, { server });
    return { outcome, unconfirmed: headers.get('x-sealgate-unconfirmed') };
  }
  assert.deepEqual(await setRules({ source: '' }), { outcome: 'done', unconfirmed: 'gw-2, gw-3' });
  assert.deepEqual(await setRules({ source: '', dryRun: true }), { outcome: 'done', unconfirmed: null });
  assert.deepEqual(await setRules({ source: 1 }), { outcome: '400 invalid-input', unconfirmed: null });
});

describe('a token', () => {
  it('can call what its scope allows, and the log names it and its creator without containing it', async () => {
    const { token, id } = await createToken(['people.enroll', 'people:read']);
    assert.equal((await call(token, 'people/enroll', userInput('alice'))).body, null);
    assert.equal(
      (await call(token, 'people/list', undefined, { server: serverB })).body.rows[0].name,
      'alice',
    );
    assert.equal(
      await callForOutcome(token, 'people/withdraw', { address: 'alice@example.org', reason: 'left' }),
      '403 out-of-scope',
    );
    assert.equal(await callForOutcome(token, 'operators/list'), '403 out-of-scope');
    assert.equal((await readEvents()).at(-1)?.actor, `token/${id} of operator/anna`);
    assert.ok(!(await readLogText()).includes(token.slice(4)));
  });

  it('with the scope "all" cannot manage operators, tokens or approvals, sign in, or export a private key', async () => {
    const { token } = await createToken(['all', 'operators.create', 'tokens.make']);
    const closed =
      'tokens/make operators/create operators/resetPassword approvals/decide approvals/setPolicy session/signIn cluster/token';
    for (const path of closed.split(' '))
      assert.equal(await callForOutcome(token, path, {}), '403 for-persons', path);
    assert.equal(await callForOutcome(token, 'certificates/exportPrivate', {}), '403 out-of-scope');
    const page = await fetch(`${serverA.url}/trpc/people.domains`, {
      headers: { authorization: `Bearer ${token}` },
    });
    assert.equal(page.status, 401);
  });

  it("never exceeds its creator's current rights, and becomes permanently invalid when the creator is disabled", async () => {
    const operators = createOperatorsService(serverA.deps);
    await serverA.addOperator('mia', ['administrator']);
    const { token } = await createToken(['all'], 'mia');
    assert.equal(await callForOutcome(token, 'people/enroll', userInput('bob')), 'done');
    await operators.setRoles({ id: 'mia', roles: ['auditor'] }, asActor('anna'));
    assert.equal(await callForOutcome(token, 'people/enroll', userInput('carl')), '403 out-of-scope');
    assert.equal(await callForOutcome(token, 'people/list'), 'done');
    for (const enabled of [false, true]) {
      await operators.setEnabled({ id: 'mia', enabled }, asActor('anna'));
      assert.match((await call(token, 'people/list')).body.detail, /creator was disabled/);
    }
  });

  it("is confined to its own organisation and its creator's", async () => {
    for (const name of ['town', 'port'])
      await createOrganisationsService(serverA.deps).add({ name }, asActor('anna'));
    await serverA.addOperator('tom', ['administrator']);
    const scopedToTown = await createToken(['all'], 'tom', 'town');
    const unscoped = await createToken(['all'], 'tom');
    assert.equal(await callForOutcome(scopedToTown.token, 'operators/list'), '403 out-of-scope');
    assert.deepEqual(
      (await call(scopedToTown.token, 'tokens/list')).body.map(({ id }: { id: string }) => id),
      [scopedToTown.id],
    );
    assert.equal(
      await callForOutcome(scopedToTown.token, 'tokens/revoke', { id: unscoped.id, reason: 'not mine' }),
      '404 unknown',
    );
    await createOperatorsService(serverA.deps).setScope({ id: 'tom', organisation: 'port' }, asActor('anna'));
    assert.equal(await callForOutcome(unscoped.token, 'operators/list'), '403 out-of-scope');
    assert.equal(await callForOutcome(scopedToTown.token, 'people/list'), '401 no-token');
  });

  it('can read the metrics remotely if its scope allows it', async () => {
    const statusWith = async (scope: string): Promise<number> => {
      const headers = {
        'x-forwarded-for': '192.0.2.7',
        authorization: `Bearer ${(await createToken([scope])).token}`,
      };
      return (await fetch(`${serverA.url}/metrics`, { headers })).status;
    };
    assert.equal(await statusWith('metrics'), 200);
    assert.equal(await statusWith('people'), 403);
  });

  it('requests an approval that another operator can give, but its creator cannot', async () => {
    const approvals = createApprovalsService(serverA.deps, ACCESS_RULES);
    await approvals.setPolicy({ acts: ['export-private-key'] }, asActor('anna'));
    const scope = ['certificates', 'certificates.exportPrivate'];
    const { token } = await createToken(scope);
    const [id] = (
      await call(token, 'certificates/createKeys', { address: 'alice@example.org', technology: 'openpgp' })
    ).body;
    const request = { id, password: 'export password', reason: 'new laptop' };
    const exportPrivateKey = () => call(token, 'certificates/exportPrivate', request, { key: 'export' });
    const pendingExport = await exportPrivateKey();
    assert.equal(pendingExport.outcome, '412 needs-consent');
    const approval = {
      id: /request (\w+)/.exec(pendingExport.body.detail)?.[1] ?? '',
      decision: 'approve',
      permittedActions: ['export-private-key'],
    } as const;
    await assert.rejects(approvals.decide(approval, asActor('anna')), /your own request/);
    const ottosToken = { ...asActor('otto'), actor: 'token/x of operator/otto' };
    await assert.rejects(approvals.decide(approval, ottosToken), /identify yourself/);
    await approvals.decide(approval, asActor('otto'));
    assert.equal((await exportPrivateKey()).outcome, 'done');
    assert.equal(
      await callForOutcome((await createToken(scope, 'cli')).token, 'certificates/exportPrivate', request),
      '412 not-allowed',
    );
  });
});

describe('an error', () => {
  it('is a problem document with a remedy', async () => {
    const { token } = await createToken(['all']);
    const { body, headers } = await call(token, 'people/enroll', { address: 'nobody', name: '' });
    assert.match(headers.get('content-type') ?? '', /^application\/problem\+json/);
    assert.equal(body.status, 400);
    assert.deepEqual(body.errors, [
      { pointer: '/address', detail: 'must be an email address, such as anna@example.org' },
    ]);
    assert.match(body.remedy, /openapi\.json/);
    assert.equal(
      await callForOutcome(token, 'people/addDomain', { domain: 'example.org' }),
      '409 already-known',
    );
    assert.equal(await callForOutcome(token, 'people/domains', { search: 'x' }), '400 invalid-input');
    assert.equal(await callForOutcome(token, 'people/constructor'), '404 no-such-procedure');
    assert.equal(await callForOutcome('sgt_unknown', 'people/list'), '401 no-token');
    const readStatus = async (init: RequestInit, type = 'application/json'): Promise<number> =>
      (
        await fetch(`${serverA.url}/api/v1/people/list`, {
          ...init,
          headers: { authorization: `Bearer ${token}`, 'content-type': type },
        })
      ).status;
    assert.equal(await readStatus({}), 405);
    assert.equal(await readStatus({ method: 'POST', body: '{"search":' }), 400);
    assert.equal(await readStatus({ method: 'POST', body: 'a=b' }, 'application/x-www-form-urlencoded'), 415);
  });
});

describe('an idempotency key', () => {
  let token = '';
  before(async () => {
    ({ token } = await createToken(['all', 'devices.newPassword']));
  });

  it('makes a change once and replays its response, even on another gateway', async () => {
    const base64 = Buffer.from('mail,name\ndora@example.org,Dora\n').toString('base64');
    const first = await call(token, 'people/enrollList', { base64, reason: 'list' }, { key: 'a' });
    const length = (await readEvents()).length;
    const again = await call(
      token,
      'people/enrollList',
      { reason: 'list', base64 },
      { key: '"a"', server: serverB },
    );
    assert.equal(first.body[0].outcome, 'enrolled');
    assert.deepEqual(again.body, first.body);
    assert.equal(again.headers.get('idempotent-replayed'), 'true');
    assert.equal((await readEvents()).length, length);
    assert.equal(
      await callForOutcome(token, 'people/enroll', userInput('emil'), { key: 'a', server: serverB }),
      '422 key-reused',
    );
    assert.equal(
      await callForOutcome((await createToken(['all'])).token, 'people/enroll', userInput('emil'), {
        key: 'a',
      }),
      'done',
    );
  });

  it('is not consumed by invalid input', async () => {
    assert.equal(await callForOutcome(token, 'people/enroll', {}, { key: 'b' }), '400 invalid-input');
    assert.equal(await callForOutcome(token, 'people/enroll', userInput('fred'), { key: 'b' }), 'done');
  });

  it('makes a repeated request generate only one password, which is not stored in the log', async () => {
    assert.equal(
      await callForOutcome(token, 'devices/add', {
        name: 'scanner',
        settings: { senders: ['scan@example.org'] },
        reason: 'new',
      }),
      'done',
    );
    const requestNewPassword = (server: Pick<WebServer, 'url'>) =>
      call(token, 'devices/newPassword', { name: 'scanner', reason: 'lost' }, { key: 'c', server });
    const first = await requestNewPassword(serverA);
    assert.equal(first.outcome, 'done');
    const eventCount = await countEvents('DevicePasswordSet');
    assert.match(Buffer.from((await readEvents()).at(-1)!.payload).toString(), /"answer":null/);
    assert.deepEqual((await requestNewPassword(serverA)).body, first.body);
    assert.equal((await requestNewPassword(serverB)).outcome, '409 answer-not-kept');
    assert.equal(await countEvents('DevicePasswordSet'), eventCount);
  });

  it('is refused with 409 on a second gateway while the first is still making the change', async () => {
    const hasEntered = Promise.withResolvers<void>();
    const mayContinue = Promise.withResolvers<void>();
    enrolHooks = {
      before() {
        hasEntered.resolve();
        return mayContinue.promise;
      },
    };
    const first = callForOutcome(token, 'people/enroll', userInput('gina'), { key: 'd' });
    await hasEntered.promise;
    assert.equal(
      await callForOutcome(token, 'people/enroll', userInput('gina'), { key: 'd', server: serverB }),
      '409 under-way',
    );
    mayContinue.resolve();
    assert.equal(await first, 'done');
  });

  it('runs an interrupted change again only if it recorded nothing', async () => {
    const fail = (): never => {
      throw new AdminRefusal('unavailable', quotedText('away'));
    };
    for (const [when, expectedOutcome] of [
      ['before', 'done'],
      ['after', '409 outcome-unknown'],
    ] as const) {
      enrolHooks = { [when]: fail };
      assert.equal(
        await callForOutcome(token, 'people/enroll', userInput(when), { key: when }),
        '503 unavailable',
      );
      enrolHooks = {};
      assert.equal(
        await callForOutcome(token, 'people/enroll', userInput(when), { key: when, server: serverB }),
        expectedOutcome,
      );
    }
  });
});

describe('the validity of a token', () => {
  it('ends when it is revoked or expires', async () => {
    const revoked = await createToken(['read']);
    const expiring = await createToken(['read']);
    await tokensService(serverA.deps).revoke({ id: revoked.id }, asActor('otto'));
    assert.match((await call(revoked.token, 'people/list', {}, { server: serverB })).body.detail, /revoked/);
    serverA.advance(29 * DAY_MS);
    assert.equal(await callForOutcome(expiring.token, 'people/list'), 'done');
    serverA.advance(DAY_MS);
    assert.match((await call(expiring.token, 'people/list')).body.detail, /expired/);
  });
});

describe('a file over the size limit', () => {
  for (const [megabytes, outcome] of [
    [11, '400 invalid-input'],
    [30, '413 too-large'],
  ] as const) {
    it(`of ${megabytes} MB is answered with the limit`, async () => {
      const { token } = await createToken(['all']);
      const base64 = Buffer.alloc(megabytes * 1024 * 1024).toString('base64');
      const response = await call(token, 'certificates/import', { fileName: 'large.pem', base64 });
      assert.equal(response.outcome, outcome);
      assert.match(response.body.detail, /larger than 10 MB/);
    });
  }
});
